# ACLs, certificates and quotas of users, on real nodes.
walrus_python_tests()
