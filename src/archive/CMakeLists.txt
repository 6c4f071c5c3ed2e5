walrus_module(archive COLD PUBLIC walrus_backup walrus_leader)
