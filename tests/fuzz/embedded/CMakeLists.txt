walrus_fuzz(fuzz_catalog SOURCES catalog_fuzz.cc LIBS walrus_embedded CORPUS corpus/catalog)
