walrus_test(health_test SOURCES judge_test.cc LIBS walrus_health)
