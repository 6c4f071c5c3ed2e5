#include "cli/stdout_backlog.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <poll.h>
#include <unistd.h>

namespace walrus::cli {

StdoutBacklog::StdoutBacklog() {
  struct stat status{};
  if (::fstat(STDOUT_FILENO, &status) != 0) return;
  int unread = 0;
  if (S_ISFIFO(status.st_mode) && ::ioctl(STDOUT_FILENO, FIONREAD, &unread) == 0) kind_ = Kind::kPipe;
  if (S_ISSOCK(status.st_mode) && ::ioctl(STDOUT_FILENO, SIOCOUTQ, &unread) == 0) kind_ = Kind::kSocket;
}

std::optional<std::uint64_t> StdoutBacklog::bytes(bool write_failed) const {
  int unread = 0;
  if (kind_ == Kind::kNone) return 0;
  if (::ioctl(STDOUT_FILENO, kind_ == Kind::kPipe ? FIONREAD : SIOCOUTQ, &unread) != 0) return std::nullopt;
  if (kind_ == Kind::kPipe) return unread;  // it keeps its bytes when its reader exits
  // A socket whose reader exits without them gets an error first, and is then emptied. A write takes that error away.
  pollfd output{STDOUT_FILENO, 0, 0};
  if (write_failed || ::poll(&output, 1, 0) < 0 || (output.revents & POLLERR) != 0) return std::nullopt;
  return unread;
}

}  // namespace walrus::cli
