walrus_fuzz(fuzz_bucket SOURCES bucket_fuzz.cc LIBS walrus_backup_format walrus_cli CORPUS corpus/bucket)
