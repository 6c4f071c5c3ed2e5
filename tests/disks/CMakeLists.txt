# Real nodes with full, damaged, swapped and lost disks, and compaction.
walrus_python_tests()
