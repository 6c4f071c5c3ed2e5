walrus_fuzz(fuzz_config_file SOURCES config_file_fuzz.cc LIBS walrus_settings CORPUS corpus/config_file)
