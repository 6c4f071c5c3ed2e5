walrus_fuzz(fuzz_group_members SOURCES members_fuzz.cc LIBS walrus_consumer_groups CORPUS corpus/members)
