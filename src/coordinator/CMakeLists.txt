walrus_room(coordinator COLD PUBLIC walrus_metadata)
