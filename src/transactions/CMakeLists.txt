walrus_module(transactions COLD PUBLIC walrus_producers)
