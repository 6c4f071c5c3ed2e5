"""Runs $VARIANT_test.py, which starts its own nodes, with the harness of the other tests."""
import os
import pathlib
import sys
import unittest

if "WALRUSD" not in os.environ:
    print("skipped: these checks are of Walrus, and start Apache Kafka themselves")
    sys.exit()
sys.path += [str(pathlib.Path(os.environ["DOCS"]).parent / "tests" / folder) for folder in ("harness", "http", "console")]
unittest.main(f"{os.environ['VARIANT']}_test", argv=["oauth", "--verbose"])
