"""The steps of ./dev ci, and which files and seeds they check."""

import json
import unittest

from dev_test import ROOT, InFolder, run, shell


class Steps(unittest.TestCase):
    def test_a_failed_step_hides_no_later_one_and_is_named_at_the_end(self):
        done = shell("step first false; step second echo ran; step third fail why; require_steps_passed; echo passed")
        self.assertEqual((done.returncode, done.stdout), (1, "ran\n"))
        self.assertRegex(done.stderr, r"these steps failed.*\n    first\n    third\n\Z")

    def test_a_step_ends_at_its_first_error(self):
        done = shell("two() { false; echo ran; }; step both two; require_steps_passed")
        self.assertEqual((done.returncode, done.stdout), (1, ""))

    def test_a_step_fails_with_a_step_inside_it(self):
        done = shell("inner() { step a false; step b true; }; step outer inner; require_steps_passed")
        self.assertRegex(done.stderr, r"these steps failed.*\n    outer\n\Z")

    def test_a_skipped_step_inside_another_is_no_pass_and_hides_no_failure(self):
        done = shell("inner() { step a skip why; step b true; }; step outer inner; require_steps_passed; echo passed")
        self.assertEqual((done.returncode, done.stdout), (77, ""))
        self.assertRegex(done.stderr, r"were skipped and have not passed.*\n    outer\n\Z")
        self.assertEqual(shell("step a skip why; step b false; require_steps_passed").returncode, 1)

    def test_steps_that_pass_leave_no_failure(self):
        self.assertEqual(shell("step first true; step second true; require_steps_passed").returncode, 0)


class Choice(InFolder):
    """The real table of steps. Each prints its name, seed and base, and fails if it is `broken`."""

    def ci(self, options, broken="none", status=1):
        done = shell(f"""BUILD_ROOT={self.folder}; source tools/dev/ci.sh; source tools/dev/ci_steps.sh; cd {self.folder}
            ci_manage_background() {{ :; }}
            report() {{ echo $1 $CI_NEW_SEED ${{CI_BASE:-all}}; [ $1 != {broken} ] || exit {status}; }}
            for each in $(ci_names quick readme gate full); do
              declare -F ci_step_${{each//-/_}} >/dev/null
              eval "ci_step_${{each//-/_}}() {{ report $each; }}"
            done
            ci_run_all {options}""")
        done.steps = {name: rest for name, *rest in map(str.split, done.stdout.splitlines())}
        return done

    def test_full_runs_every_listed_step_and_ends_with_their_times(self):
        done = self.ci("--full")
        self.assertEqual((done.returncode, list(done.steps)), (0, list(self.ci("--list").steps)))
        self.assertEqual(list(self.ci("").steps), list(done.steps)[:7])
        for name in done.steps:
            self.assertRegex(done.stderr, rf"\n    {name} +\d+ s  passed")

    def test_only_runs_the_named_steps_in_the_order_of_the_gate(self):
        self.assertEqual(list(self.ci("--only tsan,format --only=tidy").steps), ["format", "tidy", "tsan"])

    def test_wrong_options_run_nothing(self):
        for options in "--only", "--only ''", "--only tidy,typo", "--failed", "--failed --only tidy", "--quick --only tidy", "--since x":
            done = self.ci(options)
            self.assertEqual((done.returncode, done.steps), (1, {}), options)

    def test_failed_repeats_a_step_with_its_seeds_until_it_passes(self):
        first = self.ci("--full", broken="new-seeds")
        self.assertEqual((first.returncode, self.ci("--quick").returncode), (1, 0))
        self.assertEqual(self.ci("--failed").steps, {"new-seeds": first.steps["new-seeds"]})
        self.assertIn("nothing to repeat", self.ci("--failed").stderr)
        self.assertNotEqual(self.ci("--full").steps["new-seeds"], first.steps["new-seeds"])

    def test_a_skipped_step_is_called_so_and_stays_to_be_repeated(self):
        done = self.ci("--full", broken="memory", status=77)
        self.assertEqual(done.returncode, 77)
        self.assertRegex(done.stderr, r"\n    memory +\d+ s  SKIPPED")
        self.assertNotIn("ci passed", done.stderr)
        self.assertEqual(list(self.ci("--failed").steps), ["memory"])

    def test_failed_continues_an_interrupted_run(self):
        self.ci("", broken="tidy", status=130)
        self.assertEqual(list(self.ci("--failed").steps), ["tidy", "budget"])

    def test_the_base_is_where_the_work_in_the_clone_began(self):
        def base(options=""):
            return self.ci(f"--only tidy {options}").steps["tidy"][1]
        self.assertEqual(base(), "all")
        self.git("init")
        for name in "abc":
            self.commit(name, "")
        third, second, first = run("git", "rev-list", "HEAD", cwd=self.folder).stdout.split()
        self.assertEqual((base(), base("--since HEAD"), base("--all")), (first, third, "all"))
        self.git("branch", "published", second)
        self.git("branch", "--set-upstream-to", "published")
        self.assertEqual(base(), second)


class Seeds(unittest.TestCase):
    def test_the_cores_share_exactly_the_seeds_that_were_asked_for(self):
        for jobs in 1, 2, 3, 16:
            lines = shell(f"source tools/dev/sim.sh; JOBS={jobs}; sim_on_all_cores echo 7 --seed 100").stdout.splitlines()
            seeds = [int(first) + n for _, first, _, count in map(str.split, lines) for n in range(int(count))]
            self.assertEqual((sorted(seeds), len(lines)), (list(range(100, 107)), min(jobs, 7)))


class Includes(InFolder):
    def check(self, last_source):
        """Enough sources with a heavy header that they share a precompiled one."""
        self.write("heavy.h", "#pragma once\n#include <regex>\ninline int heavy() { return 1; }\n")
        sources = [self.write(f"{n}.cc", '#include "heavy.h"\nint f() { return heavy(); }\n') for n in range(6)]
        sources.append(self.write("last.cc", last_source))
        (self.folder / "build").mkdir()
        self.write("build/compile_commands.json",
                   json.dumps([{"file": str(each), "command": f"g++ -std=c++23 -Wshadow -c {each}"} for each in sources]))
        return self.check_again()

    def check_again(self):
        return run(ROOT / "tools/dev/check_includes.py", self.folder / "build", "2", "sources")

    def test_a_source_that_has_compiled_is_checked_again_when_its_header_changes(self):
        self.assertEqual(self.check("").returncode, 0)
        self.write("heavy.h", "#pragma once\n")
        for _ in range(2):  # a failure is not remembered as a pass
            self.assertRegex(self.check_again().stderr, ".heavy. was not declared")

    def test_complete_sources_pass(self):
        self.assertEqual(self.check("#include <vector>\nstd::vector<int> v;\n").stdout, "7 sources compile alone\n")

    def test_a_header_of_ours_that_others_include_is_missed(self):
        done = self.check("#include <regex>\nint g() { return heavy(); }\n")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "last.cc:2:18: error: .heavy. was not declared")

    def test_a_standard_header_that_others_include_is_missed(self):
        self.assertIn("last.cc:1:6: error", self.check("std::regex r;\n").stderr)


class IncludesOfAChange(InFolder):
    def setUp(self):
        super().setUp()
        self.write("inner.h", "#include <stddef.h>\n")
        self.write("outer.h", '#include "inner.h"\n')
        sources = [self.write("user.cc", '#include "outer.h"\nsize_t size;\n'), self.write("other.cc", "")]
        (self.folder / "build").mkdir()
        self.write("build/compile_commands.json", json.dumps([{"file": str(each), "command": "g++ -c"} for each in sources]))
        self.git("init")
        self.commit(".gitignore", "build\n")

    def check(self, base="HEAD"):
        done = run(ROOT / "tools/dev/check_includes.py", "build", "2", "sources", base, cwd=self.folder)
        return done.stderr if done.returncode else int(done.stdout.split()[0])

    def test_only_a_changed_source_is_checked_whether_committed_or_not(self):
        self.write("other.cc", "size_t size;\n")
        self.assertIn("other.cc:1:1: error", self.check())
        self.commit("other.cc", "size_t size;\n")
        self.assertEqual(self.check(), 0)
        self.assertIn("other.cc:1:1: error", self.check("HEAD~"))

    def test_a_changed_header_must_compile_alone(self):
        self.write("inner.h", "#include <stddef.h>\nint count();\n")
        self.assertEqual(self.check(), 1)
        self.write("inner.h", "#include <stddef.h>\nuint8_t count();\n")
        self.assertIn("inner.h:2:1: error", self.check())

    def test_an_include_that_a_header_drops_is_missed_by_an_unchanged_source(self):
        self.write("inner.h", "")
        self.assertIn("user.cc:2:1: error", self.check())


class UnaffectedTests(InFolder):
    def test_a_program_is_affected_by_its_sources_its_libraries_their_headers_and_the_flags(self):
        for folder in "build", "lib", "cmake":
            (self.folder / folder).mkdir()
        self.write("lib/a.h", "")
        sources = [self.write("lib/a.cc", '#include "a.h"\n'), self.write("one.cc", ""), self.write("two.cc", "")]
        self.write("build/compile_commands.json", json.dumps([{"file": str(each), "command": "g++ -c"} for each in sources]))
        self.write("build/build.ninja", "rule r\n  command = true\nbuild lib.a: r {}\nbuild one: r {} | lib.a\nbuild two: r {}\n"
                   .format(*sources))
        self.write("build/tests.tsv", "one\t*\ntwo\t*\nwalrusd\twire.acls_test\n")
        self.git("init")
        self.commit(".gitignore", "build\n")
        for changed, unaffected in (("README.md", "one two"), ("two.cc", "one"), ("lib/a.h", "two"), ("lib/CMakeLists.txt", "two"),
                                    ("CMakeLists.txt", ""), ("cmake/flags.cmake", "")):
            self.commit(changed, "changed\n")
            done = run(ROOT / "tools/dev/unaffected_tests.py", "build", "HEAD~", cwd=self.folder)
            self.assertEqual((done.stderr, done.stdout.split()), ("", unaffected.split()), changed)
