"""Which cluster walrus-cli calls, and as whom, when a profile and the variables disagree."""

import subprocess

from node_case import ROOT_PASSWORD, WALRUS_CLI, NodeCase


class ProfilesTest(NodeCase):
    def profile(self, name, **settings):
        (self.folder / "walrus").mkdir(exist_ok=True)
        (self.folder / f"walrus/{name}.toml").write_text("".join(f'{key} = "{value}"\n' for key, value in settings.items()))

    def shell(self, line, **variables):
        environment = {"XDG_CONFIG_HOME": self.folder, "PATH": WALRUS_CLI.rpartition("/")[0] + ":/usr/bin:/bin"}
        environment |= {f"WALRUS_{name}": value for name, value in variables.items()}
        done = subprocess.run(["bash", "-c", line], env=environment, text=True, capture_output=True, timeout=60, start_new_session=True)
        return done.stdout + done.stderr

    def test_what_is_typed_chooses_the_cluster_and_two_variables_must_agree(self):
        address = {}
        for number, name in enumerate(("production", "staging"), 1):
            node = self.start(number=number)
            self.cli(node, "topic", "create", f"of-{name}")
            address[name] = f"127.0.0.1:{node.port}"
        production, staging = address.values()
        self.profile("staging", addr=staging)
        self.profile("default", addr=staging)
        self.profile("login", mechanism="SCRAM-SHA-512")
        for flags, variables, expected in (
                ("--profile staging", {}, "(?s)of-staging.*profile staging overrides WALRUS_ADDR"),
                ("--profile staging", {"TOKEN_FILE": "/missing", "TLS_CA": "/missing", "USER": "ann", "PASSWORD": "x"}, "of-staging"),
                ("--profile staging", {"PROFILE": "login"}, "of-staging"),
                (f"--profile staging --addr {production}", {}, "of-production"),
                ("--profile login", {}, "(?s)of-production.*has no addr, so WALRUS_ADDR applies"),
                ("--profile ''", {}, "must not be empty"),
                ("", {}, "of-production"),
                ("", {"PROFILE": "staging"}, "^walrus-cli: WALRUS_ADDR is .* unset one"),
                ("", {"PROFILE": "staging", "ADDR": f"tcp://{staging}"}, "of-staging"),
                (f"--addr {staging}", {"PROFILE": "staging", "TOKEN_FILE": "/missing"}, "of-staging"),
                (f"--addr {production}", {"PROFILE": "staging"}, "of-production")):
            with self.subTest(flags=flags, **variables):
                self.assertRegex(self.shell(f"walrus-cli {flags} topic list", **{"ADDR": production} | variables), expected)
        for flag in "--profile staging", "--profile=staging":
            tab = f"COMP_WORDS=(walrus-cli {flag} get of); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); _walrus_cli; echo $COMPREPLY"
            self.assertEqual(self.shell(f"source <(walrus-cli completion bash); {tab}", ADDR=production), "of-staging\n")

    def test_variables_supply_only_the_login_that_a_typed_profile_lacks(self):
        address = f"127.0.0.1:{self.start_secured().port}"
        for settings, variables, expected in (
                ({}, {"USER": "root", "PASSWORD": ROOT_PASSWORD}, "root +yes"),
                ({"user": "root"}, {"PASSWORD": ROOT_PASSWORD, "ADDR": address}, "root +yes"),
                ({"user": "root"}, {"PASSWORD": ROOT_PASSWORD, "ADDR": "127.0.0.1:1"}, "Password of root"),
                ({"user": "root"}, {"USER": "ann", "PASSWORD": ROOT_PASSWORD}, "Password of root"),
                ({"user": "root", "password": ROOT_PASSWORD}, {"USER": "ann", "PASSWORD": "hers", "TOKEN_FILE": "/missing"}, "root +yes")):
            with self.subTest(**settings, **variables):
                self.profile("p", addr=address, **settings)
                self.assertRegex(self.shell("walrus-cli --profile p user list", **variables), expected)
