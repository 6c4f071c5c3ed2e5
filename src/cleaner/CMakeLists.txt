walrus_module(cleaner COLD PUBLIC walrus_sealed)
