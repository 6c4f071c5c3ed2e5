// std::expected::transform, which the standard library of Debian 12 lacks. Pure.
#pragma once

#include <expected>
#include <type_traits>

namespace walrus::cli {

/// The error of `result`, or what `function` makes of its value.
template <class T, class E, class Function>
auto transformed(const std::expected<T, E>& result, Function function) {
  const auto call = [&] {
    if constexpr (std::is_void_v<T>) {
      return function();
    } else {
      return function(*result);
    }
  };
  using Transformed = std::expected<decltype(call()), E>;
  if (!result) return Transformed(std::unexpect, result.error());
  if constexpr (std::is_void_v<decltype(call())>) {
    call();
    return Transformed();
  } else {
    return Transformed(call());
  }
}

}  // namespace walrus::cli
