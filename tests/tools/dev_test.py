"""The parts of ./dev that decide what is installed, built and checked. The variable BUILD names the build directory."""

import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest
import unittest.mock

import test_targets

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = os.environ["BUILD"]


def run(*command, **options):
    return subprocess.run(command, text=True, capture_output=True, check=False, **options)


def shell(script, **options):
    parts = "".join(f"source tools/dev/{part}.sh; " for part in ("say", "deps", "progress"))
    return run("bash", "-euo", "pipefail", "-c", f"ROOT=.; {parts}{script}", cwd=ROOT, **options)


class Services(unittest.TestCase):
    def test_only_a_prometheus_that_dev_has_brought_is_turned_off(self):
        for packages, had_service, ends in ("kcat prometheus", "false", True), ("prometheus", "true", False), ("kcat", "false", False):
            done = shell(f'as_root() {{ echo "$*"; }}; systemctl() {{ {had_service}; }}; install_plain {packages}')
            self.assertEqual((done.returncode, "prometheus disable" in done.stdout, "prometheus stop" in done.stdout), (0, ends, ends))


class Bench(unittest.TestCase):
    def test_package_changes_the_preset_of_the_server_alone(self):
        for flag, preset in ("", "release"), ("--package", "package"):
            done = shell('source tools/dev/bench.sh; build() { echo "$*"; }; program() { echo "$1/$2"; }; BUILD_ROOT=build; '
                         f'./bench/scripts/bench_year.py() {{ echo "$*"; }}; dev_bench {flag} year')
            self.assertEqual(done.stdout.splitlines(), [f"{preset} walrusd", "release walrus-bench",
                                                        f"--directory build --programs {preset}/walrusd release/walrus-bench"])

    def test_package_is_refused_where_no_server_is_started(self):
        for arguments in "budget", "engine", "put --addr 127.0.0.1:1":
            done = shell(f"source tools/dev/bench.sh; dev_bench --package {arguments}")
            self.assertEqual(done.returncode, 1)
            self.assertIn("starts no walrusd", done.stderr)


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        path = self.folder / name
        path.write_text(text)
        path.chmod(0o755)
        return path

    def git(self, *arguments):
        subprocess.run(["git", "-C", self.folder, "-c", "user.name=test", "-c", "user.email=test@localhost", *arguments],
                       check=True, capture_output=True)

    def commit(self, name, text):
        self.write(name, text)
        self.git("add", ".")
        self.git("commit", "--message", name)


class Packages(InFolder):
    def test_the_product_needs_no_tool_of_tests_or_lints(self):
        wanted = shell("wanted_packages product").stdout
        self.assertIn("libraft-dev 0.22.1\n", wanted)
        self.assertNotRegex(wanted, "rocksdb|spin|valgrind|tidy|format|flake8|mypy|gtest|python|kafka")


class Backports(InFolder):
    """With the real apt, and two folders that stand for a mirror and for Debian's archive."""

    def update(self, place):
        suite = self.folder / place / "dists/old-backports"
        (suite / "main/binary-all").mkdir(parents=True)
        (suite / "main/binary-all/Packages").touch()
        expired = "Valid-Until: Sat, 01 Jan 2000 00:00:00 UTC\n" * (place == "archive")
        (suite / "Release").write_text(f"Suite: old-backports\nDate: Fri, 01 Jan 1999 00:00:00 UTC\n{expired}Components: main\n"
                                       f"SHA256:\n {hashlib.sha256().hexdigest()} 0 main/binary-all/Packages\n")
        for name in "parts", "lists":
            (self.folder / name).mkdir()
        source = self.write("parts/b.sources", f"Types: deb\nURIs: file:{self.folder}/mirror\nSuites: old-backports\nComponents: main\n"
                                               "Architectures: all\nTrusted: yes\n")
        done = shell(f"""BACKPORTS_FILE={source} DEBIAN_ARCHIVE=file:{self.folder}/archive; as_root() {{ "$@"; }}
            apt_get() {{ apt-get -o Dir::Etc::sourcelist=/dev/null -o Dir::Etc::sourceparts={self.folder}/parts \
              -o Dir::State::lists={self.folder}/lists -o Dir::Cache={self.folder} -o APT::Sandbox::User= "$@"; }}
            update_apt""")
        return done.returncode, re.findall(r"URIs: .*/(\w+)", source.read_text())

    def test_come_from_the_mirror_while_it_has_them(self):
        self.assertEqual(self.update("mirror"), (0, ["mirror"]))

    def test_come_from_the_archive_once_they_have_left_the_mirror(self):
        self.assertEqual(self.update("archive"), (0, ["archive"]))

    def test_stay_with_the_mirror_if_the_archive_lacks_them_too(self):
        self.assertEqual(self.update("nowhere"), (1, ["mirror"]))


class OtherSystems(InFolder):
    """On a machine without dpkg-query, and with an engine that prints its arguments. tests/package/dev_container_test has a real one."""

    def dev(self, *arguments, release='ID=fedora\nPRETTY_NAME="Fedora Linux 42"', **variables):
        for name in "bash env dirname awk cut tr uname cat cksum grep mkdir realpath id".split():
            if not (self.folder / name).exists():
                (self.folder / name).symlink_to(shutil.which(name))
        variables |= {"WALRUS_OS_RELEASE": str(self.write("os-release", release)), "WALRUS_BUILD_DIR": str(self.folder / "builds")}
        return run(ROOT / "dev", *arguments, env={"PATH": str(self.folder)} | variables)

    def engine(self, name, about, status=0):
        self.write(name, f'#!/bin/sh\n[ "$1" != info ] || {{ echo "{about}"; exit {status}; }}\nprintf "<%s>" "$@"\n')

    def test_without_an_engine_the_way_is_told_in_two_lines(self):
        systems = {'ID=ubuntu\nVERSION_ID="24.04"\nPRETTY_NAME="Ubuntu 24.04"': "Ubuntu 24.04",
                   'ID=debian\nVERSION_ID="11"\nPRETTY_NAME="Debian 11"': "Debian 11", "": "Linux"}
        for release, name in systems.items():
            done = self.dev("run", release=release)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, rf"\Aerror: .*this is {name}, .* needs Podman or Docker\n"
                                          r".*install one of them, or what is missing\n\Z")

    def test_a_debian_with_its_own_tools_is_told_which_are_too_old_or_gets_the_container(self):
        self.write("dpkg-query", '#!/bin/sh\nshift 3\nfor name; do echo "ii |$name|99"; done\n')
        self.write("dpkg", "#!/bin/sh\n")
        self.write("g++", "#!/bin/sh\necho 12.2.0\n")
        self.write("cmake", "#!/bin/sh\necho cmake version 4.10.1\n")
        debian = 'ID=debian\nVERSION_ID="12"'
        self.assertIn("lacks GCC 16 (g++ is 12.2), Node.js 26 (there is no node), so it needs Podman",
                      self.dev("run", release=debian).stderr)
        self.engine("podman", "")
        self.assertIn("walrus-dev:run-", self.dev("run", release=debian).stdout)

    def test_an_engine_that_does_not_work_is_named_with_its_reason(self):
        self.engine("docker", "ERROR: permission denied", 1)
        self.assertIn("docker does not work: ERROR: permission denied", self.dev("run").stderr)

    def test_arguments_variables_and_folders_reach_the_container(self):
        self.engine("podman", "Cannot connect", 125)
        self.engine("docker", "Server")
        said = self.dev("test", "a b|c", WALRUS_JOBS="1").stdout
        self.assertRegex(said, r"<localhost/walrus-dev:all-\d+><./dev><test><a b\|c>$")
        for words in "<--env><WALRUS_JOBS>", f"<{self.folder}/builds:{self.folder}/builds>", f"<{ROOT}:{ROOT}>":
            self.assertIn(words, said)
        self.assertIn("walrus-dev:run-", self.dev("run").stdout)

    def test_files_belong_to_the_user_with_each_kind_of_engine(self):
        for about, is_rootless in ("  rootless: true", True), ("  rootless: false", False), ("  rootless\n  cgroupns", True), ("", False):
            self.engine("podman", about)
            self.assertEqual(f"<--user><{os.getuid()}:{os.getgid()}>" not in self.dev("run").stdout, is_rootless, about)


class Images(unittest.TestCase):
    def test_both_dockerfiles_end_with_the_same_stage(self):
        """Docker has no include, and the second file is released without the sources."""
        stages = [re.sub(r"--from=\w+", "", (ROOT / name).read_text().split("\nFROM ")[-1])
                  for name in ("Dockerfile", "packaging/container/Dockerfile")]
        self.assertIn("ENTRYPOINT", stages[0])
        self.assertEqual(*stages)


class Versions(unittest.TestCase):
    def test_the_chart_the_images_and_the_manual_name_the_version_of_the_build(self):
        (number,) = re.findall(r"^project\(walrus VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(), re.MULTILINE)
        found = run("grep", "-rIhoP", r"(walrus:|walrus_|^version: |^appVersion: )\K\d+\.\d+\.\d+([-~]dev)?",
                    "README.md", "docs", "packaging", "tests/package/image/modules", cwd=ROOT)
        self.assertIn(set(found.stdout.replace("~", "-").split()), [{number}, {f"{number}-dev"}])


class Release(InFolder):
    """./dev package in a repository of its own, with a build that only prints its flags."""

    def setUp(self):
        super().setUp()
        (self.folder / "packaging").mkdir()
        self.write("packaging/make_packages", "#!/bin/sh\n")
        self.write("CMakeLists.txt", "project(walrus VERSION 1.2.0 LANGUAGES CXX)\n")
        self.git("init")
        self.commit("CHANGELOG.md", "# Changelog\n\n## Unreleased\n\n## 1.2.0\n\n- New.\n\n## 1.1.0\n\n- Old.\n")

    def package(self, flags):
        return shell(f"source tools/dev/package.sh; ROOT={self.folder} BUILD_ROOT=build WALRUS_CMAKE_FLAGS=; "
                     f"build() {{ echo $WALRUS_CMAKE_FLAGS; }}; build_dir() {{ :; }}; dev_package {flags}")

    def expect_refusal(self, cause):
        done = self.package("--release")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertRegex(done.stderr, cause)
        self.assertEqual(self.package("").stdout, "-DWALRUS_RELEASE=OFF\n")

    def test_is_built_from_a_finished_commit(self):
        self.assertEqual(self.package("--release").stdout, "-DWALRUS_RELEASE=ON\n")

    def test_is_built_for_all_architectures_by_one_command(self):
        done = shell("source tools/dev/package.sh; dpkg() { echo amd64; }; package_native() { echo native $1; }; "
                     "package_arm64() { echo arm64 $1; }; try_publishing() { echo publish; }; dev_package --arch all --try")
        self.assertEqual(done.stdout, "native 1\narm64 1\npublish\n")

    def test_needs_a_clean_tree(self):
        self.write("new.cc", "")
        self.expect_refusal(r"clean tree.*\n.*new\.cc")

    def test_leaves_nothing_unreleased(self):
        self.commit("CHANGELOG.md", "## Unreleased\n\n### Fixed\n\n- Late.\n\n## 1.2.0\n\n- New.\n")
        self.expect_refusal("has unreleased changes")

    def test_is_the_newest_version_of_the_changelog(self):
        self.commit("CHANGELOG.md", "## 1.1.0\n\n- Old.\n")
        self.expect_refusal("is 1.1.0, not 1.2.0")

    def test_names_no_image_of_a_development_version(self):
        self.commit("compose.yaml", "image: walrus:1.2.0-dev\n")
        self.expect_refusal(r"development version.*\n.*compose\.yaml")


class Progress(InFolder):
    def build(self, last_command):
        self.write("build.ninja", "rule run\n  command = $command_line\n"
                   "build a: run\n  command_line = true\n"
                   "build b: run a\n  command_line = sleep 3\n"
                   f"build c: run b\n  command_line = {last_command}\n")
        return shell(f"PROGRESS_INTERVAL=1; ninja_with_progress -C {self.folder}")

    def test_is_shown_without_a_terminal_while_a_step_lasts(self):
        done = self.build("true")
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r"1 of 3 steps in \d:\d\d, .* left\n")

    def test_keeps_the_messages_and_the_failure_of_a_step(self):
        done = self.build("echo no such $$((6 * 7)); false")
        self.assertEqual(done.returncode, 1)
        self.assertIn("\nno such 42\n", done.stderr)

    def test_the_estimate_follows_the_pace_so_far(self):
        self.assertEqual(shell("progress_line 10 40 61").stdout, "    10 of 40 steps in 1:01, about 3 min left")
        self.assertEqual(shell("progress_line 10 40 61 tests").stdout, "    10 of 40 tests in 1:01")


class TestOutput(InFolder):
    """./dev test on a project of 20 tests that pass, and those that a case adds."""

    def ctest(self, more, flags=""):
        self.write("CTestTestfile.cmake", "".join(f"add_test(quiet{'x' * 10 * n} true)\n" for n in range(20)) + more)
        return shell(f"source tools/dev/test.sh; JOBS=1 PROGRESS_INTERVAL=1; build_dir() {{ echo {self.folder}; }}; run_ctest dev {flags}")

    def test_tests_that_pass_leave_only_progress_and_the_summary(self):
        done = self.ctest("add_test(slow sleep 2)\nset_tests_properties(slow PROPERTIES DEPENDS quiet)")
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r"\d+ of 21 tests in \d:\d\d")
        self.assertRegex(done.stdout, r"Test project .*\n+100% tests passed(, 0 tests failed)? out of 21\n+Total Test time.*\n\Z")
        self.assertNotIn("quiet", self.ctest("", "--repeat until-fail:2").stdout)

    def test_each_kind_of_failure_is_shown_with_its_output(self):
        done = self.ctest('add_test([=[not   Passed yet]=] sh -c "echo the reason; false")\nadd_test(crash sh -c "kill -9 $$")\n'
                          "add_test(absent /no/program)\nadd_test(hang sleep 60)\nset_tests_properties(hang PROPERTIES TIMEOUT 0.1)")
        self.assertEqual(done.returncode, 1)
        for words in (r"not   Passed yet \*\*\*Failed.*\nthe reason\n", r"crash .*\*\*\*Exception", r"absent \*\*\*Not Run",
                      r"hang \*\*\*Timeout", "4 tests failed out of 24", "The following tests FAILED"):
            self.assertRegex(done.stdout, words)
        self.assertNotRegex(done.stdout, r"quiet|\.{4}")

    def test_a_skipped_test_is_named_at_once_and_at_the_end(self):
        done = self.ctest("add_test(browser echo needs one)\nset_tests_properties(browser PROPERTIES SKIP_REGULAR_EXPRESSION needs)")
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stdout, r"(?s)browser \*\*\*Skipped.*did not run:.*browser \(Skipped\)")

    def test_the_gate_learns_which_tests_were_skipped(self):
        with unittest.mock.patch.dict(os.environ, SKIPPED_TESTS=str(self.folder / "skipped")):
            self.ctest("add_test(browser false)\nset_tests_properties(browser PROPERTIES SKIP_RETURN_CODE 1)")
            self.ctest("")
        self.assertEqual((self.folder / "skipped").read_text(), "browser\n")

    def test_a_run_without_tests_fails(self):
        done = self.ctest("", "--tests-regex none")
        self.assertEqual(done.returncode, 1)
        self.assertIn("No tests were found", done.stdout)


class TestTargets(unittest.TestCase):
    def targets(self, regex):
        return run(ROOT / "tools/dev/test_targets.py", BUILD, regex).stdout.split()

    def test_only_what_a_test_needs_is_built(self):
        self.assertEqual(self.targets("^PartitionReaderTest"), ["broker_test"])
        self.assertEqual(self.targets(r"^shards2\.Roll\."), ["cluster_test"])
        self.assertEqual(self.targets("kafka_api.costs"), ["walrus-cli", "walrusd"])
        self.assertEqual(self.targets("^spec_models$"), [])

    def test_a_parameterized_test_is_found_by_its_whole_name_or_its_parameter(self):
        self.assertEqual(self.targets("Seeds/DegradedNode.WithASlowDisk/1"), ["sim_test"])
        self.assertIn("sim_test", self.targets("F16Seed1"))

    def test_a_wrong_regex_is_named(self):
        self.assertIn("( is not a regular expression", run(ROOT / "tools/dev/test_targets.py", BUILD, "(").stderr)

    def test_every_test_is_declared_in_a_way_that_is_read(self):
        """Another way would be passed over by ./dev test REGEX in a fresh clone."""
        for path in ROOT.glob("tests/**/*.cc"):
            text = path.read_text(encoding="utf-8")
            read = len(test_targets.TEST.findall(text)) + len(test_targets.INSTANTIATION.findall(text))
            self.assertEqual(read, len(re.findall(r"\b(?:\w+_)?TEST(?:_\w+)?\(|RegisterTest", text)), path)
