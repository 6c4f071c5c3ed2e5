# The simulator replaces this file's object by one with a planted bug.
set_source_files_properties(view_lease.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
walrus_module(broker PUBLIC walrus_leader walrus_admin)
