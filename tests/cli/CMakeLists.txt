# walrus-cli against real nodes.
walrus_python_tests()
