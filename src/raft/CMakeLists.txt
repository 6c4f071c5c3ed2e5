walrus_module(raft COLD PUBLIC walrus_io walrus_protocol PRIVATE PkgConfig::RAFT)
