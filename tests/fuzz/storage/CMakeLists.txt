foreach(target record_batch wal_recovery segment_open promises witness)
  walrus_fuzz(fuzz_${target} SOURCES ${target}_fuzz.cc LIBS walrus_storage CORPUS corpus/${target})
endforeach()
walrus_fuzz(fuzz_client_batch SOURCES client_batch_fuzz.cc LIBS walrus_client_batches PkgConfig::CODECS
  CORPUS corpus/client_batch)
walrus_fuzz(fuzz_marker SOURCES marker_fuzz.cc LIBS walrus_sealed CORPUS corpus/marker)
