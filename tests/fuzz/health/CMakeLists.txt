walrus_fuzz(fuzz_health_facts SOURCES facts_fuzz.cc LIBS walrus_health CORPUS corpus/facts)
