walrus_room(security PUBLIC walrus_base PRIVATE OpenSSL::SSL)
