walrus_fuzz(fuzz_cluster_state SOURCES cluster_state_fuzz.cc LIBS walrus_metadata CORPUS corpus/cluster_state)
walrus_fuzz(fuzz_subject SOURCES subject_fuzz.cc LIBS walrus_metadata CORPUS corpus/subject)
