walrus_test(bucket_test SOURCES bucket_test.cc directories_test.cc ${PROJECT_SOURCE_DIR}/tests/harness/temp_dir.cc LIBS walrus_backup_format)
