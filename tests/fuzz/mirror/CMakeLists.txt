# fuzz_kafka_messages has the responses of a source.
walrus_fuzz(fuzz_mirror_batches SOURCES batches_fuzz.cc LIBS walrus_mirror CORPUS corpus/batches)
walrus_fuzz(fuzz_mirror_message_set SOURCES message_set_fuzz.cc LIBS walrus_mirror CORPUS corpus/message_set)
walrus_fuzz(fuzz_mirror_settings SOURCES settings_fuzz.cc LIBS walrus_mirror walrus_text CORPUS corpus/settings)
