walrus_fuzz(fuzz_units SOURCES units_fuzz.cc LIBS walrus_base CORPUS corpus/units)
