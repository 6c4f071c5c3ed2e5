#include "base/result.h"

#include <utility>

namespace walrus {

std::unexpected<Error> fail(ErrorCode code, const char* detail) { return fail(code, std::string(detail)); }

std::unexpected<Error> fail(ErrorCode code, std::string detail) {
  return std::unexpected(Error{code, std::move(detail)});
}

std::unexpected<Error> fail(const Error& error) { return std::unexpected(error); }

std::unexpected<Error> fail(Error&& error) { return std::unexpected(std::move(error)); }

}  // namespace walrus
