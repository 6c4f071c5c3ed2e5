walrus_module(cleaner PUBLIC walrus_sealed)
