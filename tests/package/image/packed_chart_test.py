"""Helm takes the chart that ./dev package has packed without it."""

import os
import pathlib
import tempfile
import unittest

from containers import IMAGE, fetched, run

PACKAGING = pathlib.Path(__file__).parents[3] / "packaging"


class PackedChartTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.version = run("chroot", IMAGE, "env", "LD_LIBRARY_PATH=/opt/walrus/lib/walrus",
                           "/opt/walrus/bin/walrusd", "--version").split()[1]
        self.chart = pathlib.Path(os.environ["BUILD"], "dist", f"walrus-{self.version}.tgz")

    def helm(self, *words):
        return run(fetched("kubernetes") / "tools/bin/helm", *words, env={"HOME": self.folder})

    def test_it_renders_the_same_as_the_one_that_helm_packs(self):
        self.helm("lint", "--strict", self.chart)
        self.helm("package", PACKAGING / "helm/walrus", "--version", self.version, "--app-version", self.version, "-d", self.folder)
        values = "monitoring.rules=true,monitoring.dashboard=true,provisioning.topics[0].name=orders"  # these read the chart's files
        ours, helms = (self.helm("template", "walrus", chart, "--set", values) for chart in (self.chart, self.folder / self.chart.name))
        self.assertEqual(ours, helms)
        self.assertIn(f"image: walrus:{self.version}\n", ours)

    def test_it_is_reproducible(self):
        run(PACKAGING / "make_chart", self.version, self.folder, umask=0o077, env=os.environ | {"TZ": "JST-9"})
        self.assertEqual((self.folder / self.chart.name).read_bytes(), self.chart.read_bytes())
