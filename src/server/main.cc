// walrusd: one node of a cluster.
#include "server/program.h"

/// jemalloc's defaults, which MALLOC_CONF overrides. A batch of Kafka's default size, 16 KiB, is a "large" allocation
/// to jemalloc. These options keep enough such allocations in each thread's cache, without a page of padding each.
extern "C" {
const char* malloc_conf = "cache_oblivious:false,tcache_nslots_large:200";
}

int main(int argc, char** argv) { return walrus::server::run_program(argc, argv); }
