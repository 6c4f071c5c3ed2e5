// One session's place in its shard's io::Admission. A write that is not admitted stays in the session's input, and the
// session reads no more until its turn. Loop thread only.
#pragma once

#include <string>

#include "io/admission.h"

namespace walrus::net {

class ClientSession;

class WriteAdmission final : public io::Admission::Sender {
 public:
  WriteAdmission(io::Admission& admission, ClientSession& session) : Sender(admission), session_(session) {}

 private:
  void on_turn() override;
  bool was_delayed() override;
  std::string name() const override;

  ClientSession& session_;
};

}  // namespace walrus::net
