// The current instance of each named idempotent producer.
#pragma once

#include "metadata/state/draft.h"

namespace walrus::metadata {

Status register_producer(Draft& draft, Version index, const RegisterProducer& command);

void write_producers(const Draft& draft, Snapshot& to);
Status restore_producers(Draft& draft, const Snapshot& from);

}  // namespace walrus::metadata
