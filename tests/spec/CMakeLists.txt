# The models of spec/, checked exhaustively, and their mutants. Without spin this fails and says what to install.
# `slow`: the models are the same under a sanitizer.
walrus_command_test(spec_models COMMAND ${PROJECT_SOURCE_DIR}/spec/check PROPERTIES TIMEOUT 600 PROCESSORS 2 COST 100 LABELS "model,slow")
# What ./dev ci checks even if no model has changed.
walrus_command_test(spec_references COMMAND ${PROJECT_SOURCE_DIR}/spec/check --no-search PROPERTIES LABELS "model,slow")
