walrus_fuzz(fuzz_producer_snapshot SOURCES snapshot_fuzz.cc LIBS walrus_producers CORPUS corpus/snapshot)
