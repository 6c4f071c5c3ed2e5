# walrusd against the recorded answers of Apache Kafka (README.md).
walrus_command_test(differential.replay COMMAND python3 -B -m unittest --verbose replay_test NEEDS walrusd
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 600 COST 20 LABELS process ENVIRONMENT
  "PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/dev;WALRUSD=$<TARGET_FILE:walrusd>")
