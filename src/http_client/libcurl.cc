#include "http_client/libcurl.h"

#include <fmt/core.h>

#include <dlfcn.h>

namespace walrus::http_client {
namespace {

constexpr unsigned kOldestLibcurl = 0x074d00;  // 7.77 is the first to take CAs from memory

Result<Libcurl> load_libcurl() {
  const auto missing = [](const char* why) {
    return fail(ErrorCode::kUnsupported,
                fmt::format("S3 and OpenID Connect need libcurl 7.77 or later (Debian: libcurl4): {}", why));
  };
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) return missing(::dlerror());
  const auto find = [library]<class Function>(Function& to, const char* name) {
    to = reinterpret_cast<Function>(::dlsym(library, name));
    return to != nullptr;
  };
  Libcurl curl{};
  decltype(&curl_global_init) global_init = nullptr;
  decltype(&curl_version_info) version_info = nullptr;
  const bool complete = find(global_init, "curl_global_init") && find(version_info, "curl_version_info") &&
                        find(curl.easy_init, "curl_easy_init") && find(curl.easy_cleanup, "curl_easy_cleanup") &&
                        find(curl.easy_reset, "curl_easy_reset") && find(curl.easy_setopt, "curl_easy_setopt") &&
                        find(curl.easy_perform, "curl_easy_perform") && find(curl.easy_getinfo, "curl_easy_getinfo") &&
                        find(curl.easy_strerror, "curl_easy_strerror") &&
                        find(curl.slist_append, "curl_slist_append") &&
                        find(curl.slist_free_all, "curl_slist_free_all");
  if (!complete || version_info(CURLVERSION_FIRST)->version_num < kOldestLibcurl) return missing("this one is older");
  if (const CURLcode code = global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK) {
    return missing(curl.easy_strerror(code));
  }
  return curl;
}

}  // namespace

const Result<Libcurl>& libcurl() {
  static const Result<Libcurl> loaded = load_libcurl();
  return loaded;
}

}  // namespace walrus::http_client
