// A marker that is accepted says the same when it is written again, and so does its list of aborted transactions.
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "sealed/abort_index.h"
#include "storage/transaction_batch.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto marker = walrus::storage::parse_marker({reinterpret_cast<const char*>(data), size});
  if (!marker) return 0;
  const std::string written = walrus::storage::marker_batch(*marker, 0);
  const auto again = walrus::storage::parse_marker(written);
  WALRUS_ASSERT(again && again->producer == marker->producer && again->epoch == marker->epoch);
  WALRUS_ASSERT(again->commit == marker->commit && again->serial == marker->serial &&
                again->appendix == marker->appendix);
  const auto entries = walrus::sealed::decode_abort_entries(marker->appendix);
  if (entries) WALRUS_ASSERT(walrus::sealed::encode_abort_entries(*entries) == marker->appendix);
  return 0;
}
