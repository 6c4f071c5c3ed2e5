// Counts one session's memory in the budgets of its group and in the admission of writes, and keeps it low while the
// group has too little. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/limits.h"
#include "net/client/input_buffer.h"
#include "net/client/output_queue.h"
#include "net/client/response_queue.h"
#include "net/client/write_admission.h"
#include "net/socket.h"

namespace walrus::net {

class ClientSession;
class SessionGroup;

/// The bytes that one session has charged, or all sessions of a group.
struct SessionCharges {
  std::size_t buffered = 0;  ///< as ClientSession::buffered_bytes()
  std::size_t large_frame = 0;
  std::size_t buffers = 0;  ///< allocated, used or not, besides the large frame and unsent responses
  std::size_t writes = 0;
  std::size_t unsent = 0;  ///< of responses
  // As of the last sweep.
  std::size_t socket = 0;  ///< in the kernel
  std::size_t state = 0;   ///< of the session, its protocol and TLS
};

class SessionMemory {
 public:
  /// The other arguments are the parts of `session`. All of them outlive the object.
  SessionMemory(SessionGroup& group, ClientSession& session, Socket& socket, InputBuffer& input,
                std::optional<WriteAdmission>& admission)
      : group_(group), session_(session), socket_(socket), input_(input), admission_(admission) {}

  /// Its writes wait for something other than capacity, such as a topic's rate limit.
  bool is_delayed() const { return admission_ && admission_->is_delayed(); }
  /// The session may buffer only limits::kTightClientBytes without a reservation.
  bool is_tight() const;
  /// Whether the connection may have one more request in flight. `reads`: its pending requests have large responses.
  bool is_within_limits(bool reads) const;
  /// How much the next read may take.
  std::size_t read_size() const;
  std::size_t max_request_bytes() const;

  /// Charges the session's requests and responses. Empty buffers are charged at the next sweep.
  void report();
  /// Each turn ends with this call. What is within limits::kConnectionBytes is not worth a report().
  void end_turn(const ResponseQueue& responses, const OutputQueue& output) {
    const bool holds_little =
        responses.size() < kUnchargedRequests && responses.buffered_bytes() < limits::kTightClientBytes;
    if (needs_report_ || !holds_little || !output.empty() || !input_.empty()) tidy_and_report();
  }
  /// The session is closed.
  void release() { charge({}); }
  void release_empty_buffers();
  /// Applies the group's socket_share().
  void limit_socket_buffers();

  /// `is_idle`: the session has done nothing since the last sweep.
  void on_sweep(bool is_idle);
  /// The client keeps others from the budget for responses.
  bool reads_too_slowly() const;

 private:
  static constexpr std::size_t kUnchargedRequests = 8;

  void tidy_and_report();
  void report_all();
  void charge(const SessionCharges& now);

  SessionGroup& group_;
  ClientSession& session_;
  Socket& socket_;
  InputBuffer& input_;
  std::optional<WriteAdmission>& admission_;
  SessionCharges charged_;
  bool needs_report_ = true;  // something is charged that the next turn may change
  bool has_input_ = false;    // at the last report
  std::size_t written_at_sweep_ = 0;
  std::uint64_t slow_sweeps_ = 0;  // in a row
};

}  // namespace walrus::net
