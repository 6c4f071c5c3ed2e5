walrus_test(settings_test SOURCES config_file_test.cc LIBS walrus_settings)
