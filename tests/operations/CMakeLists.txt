# What an operator does with real nodes, and may get wrong: listeners, placement, health, memory and the image.
walrus_python_tests()
