// <chrono> includes <format>, which makes each unit instantiate all of std::format although Walrus does not use it.
// libstdc++ has these two functions compiled, but declares them so only for C++20.
#pragma once

#ifdef _GLIBCXX_FORMAT
extern template std::format_context::iterator std::__format::__do_vformat_to<char, 1>(std::format_context::iterator,
                                                                                      std::string_view,
                                                                                      std::format_context&);
extern template std::wformat_context::iterator std::__format::__do_vformat_to<wchar_t, 1>(
    std::wformat_context::iterator, std::wstring_view, std::wformat_context&);
#endif
