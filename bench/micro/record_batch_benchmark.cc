// Measures the cost of putting a record into a batch and of reading it from there.
#include <benchmark/benchmark.h>

#include <lz4frame.h>
#include <random>
#include <snappy.h>
#include <string>
#include <zlib.h>
#include <zstd.h>

#include "storage/checked_batch.h"
#include "storage/plain_batch.h"

namespace {

using namespace walrus;

std::string make_batch(std::size_t record_bytes, std::size_t bytes) {
  const std::string value(record_bytes, 'x');
  storage::BatchBuilder builder;
  while (builder.bytes() < bytes) builder.add(value, 1'700'000'000'000);
  return builder.finish(Offset(7));
}

void bm_build(benchmark::State& state) {
  const std::string value(static_cast<std::size_t>(state.range(0)), 'x');
  storage::BatchBuilder builder;
  for (auto _ : state) {
    builder.add(value, 1'700'000'000'000);
    if (builder.bytes() > 256 * 1024) benchmark::DoNotOptimize(builder.finish(Offset(7)));
  }
  state.SetBytesProcessed(state.iterations() * state.range(0));
}
BENCHMARK(bm_build)->Arg(100)->Arg(1024);

void bm_check(benchmark::State& state) {
  const std::string batch = make_batch(1024, static_cast<std::size_t>(state.range(0)));
  for (auto _ : state) benchmark::DoNotOptimize(storage::check_batch(batch));
  state.SetBytesProcessed(state.iterations() * static_cast<std::int64_t>(batch.size()));
}
BENCHMARK(bm_check)->Arg(4 << 10)->Arg(256 << 10);

void bm_walk(benchmark::State& state) {
  const std::string batch = make_batch(static_cast<std::size_t>(state.range(0)), 256 * 1024);
  std::int64_t records = 0;
  for (auto _ : state) {
    storage::BatchReader reader(batch);
    while (true) {
      const auto record = reader.next();
      if (!record || !*record) break;
      benchmark::DoNotOptimize((*record)->value.data());
      ++records;
    }
  }
  state.SetItemsProcessed(records);
}
BENCHMARK(bm_walk)->Arg(100)->Arg(1024);

std::string compress(std::string_view bytes, storage::Codec codec) {
  std::string to(bytes.size() + 4096, '\0');  // compression adds at most 4096 bytes to the data used here
  std::size_t size = 0;
  if (codec == storage::Codec::kGzip) {
    z_stream stream = {};
    deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream.avail_in = static_cast<uInt>(bytes.size());
    stream.next_out = reinterpret_cast<Bytef*>(to.data());
    stream.avail_out = static_cast<uInt>(to.size());
    deflate(&stream, Z_FINISH);
    size = stream.total_out;
    deflateEnd(&stream);
  } else if (codec == storage::Codec::kSnappy) {
    size = snappy::Compress(bytes.data(), bytes.size(), &to);
  } else if (codec == storage::Codec::kLz4) {
    to.resize(LZ4F_compressFrameBound(bytes.size(), nullptr));
    size = LZ4F_compressFrame(to.data(), to.size(), bytes.data(), bytes.size(), nullptr);
  } else if (codec == storage::Codec::kZstd) {
    size = ZSTD_compress(to.data(), to.size(), bytes.data(), bytes.size(), ZSTD_CLEVEL_DEFAULT);
  } else {
    return std::string(bytes);
  }
  to.resize(size);
  return to;
}

/// Records that compress about as well as JSON does, to a third, in a batch of 64 KiB before compression.
std::string make_client_batch(storage::Codec codec) {
  storage::BatchBuilder builder;
  std::mt19937 random(7);
  while (builder.bytes() < 64 * 1024) {
    std::string value =
        R"({"user":"","page":"/articles/","seconds":,"browser":"Mozilla/5.0 X11; Linux x86_64","note":""})";
    for (const std::size_t at : {92, 41, 29, 9}) value.insert(at, std::to_string(random()));
    builder.add(value, 1'700'000'000'000);
  }
  const std::string plain = builder.finish(Offset(0));
  storage::BatchHeader header = storage::parse_batch_header(plain).value();
  header.attributes = static_cast<std::uint16_t>(codec);
  std::string batch = plain.substr(0, storage::kBatchHeaderBytes) +
                      compress(std::string_view(plain).substr(storage::kBatchHeaderBytes), codec);
  storage::store_batch_header(batch, header);
  return batch;
}

void name_codec(benchmark::State& state, storage::Codec codec) {
  constexpr const char* kNames[] = {"none", "gzip", "snappy", "lz4", "zstd"};
  state.SetLabel(kNames[static_cast<int>(codec)]);
  state.SetBytesProcessed(state.iterations() * 64 * 1024);  // before compression
}

/// What a node does with each batch of a Kafka producer.
void bm_check_client_batch(benchmark::State& state) {
  const auto codec = static_cast<storage::Codec>(state.range(0));
  const std::string batch = make_client_batch(codec);
  for (auto _ : state) benchmark::DoNotOptimize(storage::CheckedBatch::check(batch, {}));
  name_codec(state, codec);
}
BENCHMARK(bm_check_client_batch)->DenseRange(0, 4);

/// What a node does with a batch before text clients read it: it decompresses the batch.
void bm_make_plain(benchmark::State& state) {
  const auto codec = static_cast<storage::Codec>(state.range(0));
  const SharedBytes batch(make_client_batch(codec));
  storage::DecompressionBudget budget;
  for (auto _ : state) benchmark::DoNotOptimize(storage::plain(batch, budget));
  name_codec(state, codec);
}
BENCHMARK(bm_make_plain)->DenseRange(0, 4);

}  // namespace
