walrus_test(admin_test SOURCES group_configs_test.cc mirrors_test.cc topic_configs_test.cc topics_test.cc LIBS walrus_admin)
target_compile_definitions(admin_test PRIVATE WALRUS_DOCS_DIR="${PROJECT_SOURCE_DIR}/docs")
