"""The admin port as an HTTP server: its description, probes, framing, and whom it serves."""

import re
import socket
import unittest

from api_case import DOCUMENT, OPERATIONS, ROOT, ApiCase, resolved


def exchange(api, request):
    """All that the node sends until it closes the connection."""
    with socket.create_connection(("127.0.0.1", api.node.admin_port), 60) as connection, connection.makefile("rb") as stream:
        connection.sendall(request.encode())
        return stream.read().decode()


def ask(api, line, host="localhost"):
    return exchange(api, f"{line} HTTP/1.1\r\nHost: {host}\r\nContent-Length: 0\r\n\r\n")


class Document(unittest.TestCase):
    def test_it_has_the_routes_and_parameters_of_the_route_table(self):
        source = (ROOT / "src/http/routes.cc").read_text(encoding="utf-8")
        source = re.sub(r'"\s+"', "", source)  # joins the parts of a string
        constants = dict(re.findall(r'string_view (k\w+) =\s*"([^"]*)"', source))
        rows = re.findall(r'{"([A-Z]+)",\s*"(/v1/[^"]*)",\s*\w+,\s*\w+,\s*[\w:]+(?:,\s*(?:"([^"]*)"|(k\w+)))?', source)
        served = {(method, path): set((names or constants.get(constant, "")).split()) for method, path, names, constant in rows}
        described = {}
        for route, operation in OPERATIONS.items():
            body = operation.get("requestBody", {}).get("content", {}).get("application/json")
            described[route] = {each["name"] for each in map(resolved, operation.get("parameters", [])) if each["in"] == "query"}
            described[route] |= set(resolved(body["schema"])["properties"] if body else ())
        self.maxDiff = None
        self.assertEqual(described, served)

    def test_each_operation_belongs_to_a_module_of_tests(self):
        modules = re.search(r"foreach\(name (.*)\)", (ROOT / "tests/http/CMakeLists.txt").read_text(encoding="utf-8"))[1].split()
        self.assertEqual({operation["tags"][0] for operation in OPERATIONS.values()}, set(modules))


class Server(ApiCase):
    def test_it_serves_its_description(self):
        self.assertEqual(self.serve()("GET /openapi.json"), DOCUMENT)

    def test_monitoring_pages_answer_get_head_and_options_and_close(self):
        api = self.serve()
        for path in ("/healthz?verbose=1", "/readyz"):
            self.assertRegex(ask(api, f"GET {path}", host="x"), r"(?s)^HTTP/1.1 200 OK\r\n.*\r\n\r\nok\n$")
        self.assertIn("\n# TYPE walrus_", ask(api, "GET /metrics"))
        self.assertRegex(ask(api, "HEAD /metrics"), r"(?s)^HTTP/1.1 200 OK\r\n.*\r\n\r\n$")
        for path in ("/healthz", "/nothing"):
            head, _, body = ask(api, f"GET {path}").partition("\r\n\r\n")
            self.assertIn(f"Content-Length: {len(body)}\r\n", head)
            self.assertEqual(ask(api, f"HEAD {path}"), head + "\r\n\r\n")
        allow = "Allow: GET, HEAD, OPTIONS\r\n"
        for target in ("/healthz", "/metrics", "*"):
            self.assertRegex(ask(api, f"OPTIONS {target}"), rf"(?s)^HTTP/1.1 200 OK\r\n.*{allow}.*\r\n\r\n$")
        for method in ("POST", "PUT", "DELETE", "TRACE", "BREW"):
            self.assertRegex(ask(api, f"{method} /healthz"), rf"(?s)^HTTP/1.1 405.*{allow}")
        for method in ("GET", "OPTIONS"):
            self.assertRegex(ask(api, f"{method} /nothing"), "^HTTP/1.1 404")

    def test_what_is_not_http_gets_an_error_and_harms_nobody(self):
        api = self.serve()
        self.assertRegex(exchange(api, "\1\2\3\4 nonsense\r\n\r\n"), "^HTTP/1.1 400")
        self.assertRegex(ask(api, "GET /" + "x" * 20_000), "^HTTP/1.1 413")
        self.assertRegex(ask(api, "GET /healthz"), "^HTTP/1.1 200")
        self.refused(api.send("GET /nothing"), 404, "openapi.json")
        self.refused(api.send("GET /topics/%zz"), 400, "%25")
        answer = api.send("POST /topics")
        self.refused(answer, 405)
        self.assertEqual(answer.headers["Allow"], "GET, HEAD, OPTIONS")

    def test_pipelined_and_chunked_requests_are_answered_in_order(self):
        api = self.serve()
        answers = exchange(api, "PUT /v1/topics/t HTTP/1.1\r\n\r\n"
                                "POST /v1/topics/t/records HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n"
                                "GET /v1/topics/t/records/0 HTTP/1.1\r\nConnection: close\r\n\r\n")
        self.assertEqual(re.findall(r"HTTP/1.1 (\d+)", answers), ["201", "200", "200"])
        self.assertTrue(answers.endswith("\r\n\r\nhello"), answers)

    def test_the_body_of_a_refused_request_is_never_taken_for_a_request(self):
        api = self.serve()
        inner = "PUT /v1/topics/inner HTTP/1.1\r\n\r\n"
        for line in ("POST /v1/nothing", "OPTIONS /v1/topics"):
            self.assertEqual(exchange(api, f"{line} HTTP/1.1\r\nContent-Length: {len(inner)}\r\n\r\n{inner}").count("HTTP/1.1 "), 1)
        self.assertEqual(api("GET /topics")["total"], 0)


class Guards(ApiCase):
    def test_pages_of_other_origins_get_nothing(self):
        api = self.serve()
        for headers in ({"Origin": "http://other.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "same-site"}):
            for request in ("GET /topics", "PUT /topics/t"):
                answer = api.with_headers(headers).send(request)
                self.refused(answer, 403, "origin")
                self.assertNotIn("Access-Control-Allow-Origin", answer.headers)
        answer = api.with_headers({"Origin": api.url.removesuffix("/v1")}).send("GET /topics")
        self.assertEqual(answer.body["total"], 0)
        self.assertEqual(answer.headers["X-Content-Type-Options"], "nosniff")
        self.assertIn("frame-ancestors 'none'", answer.headers["Content-Security-Policy"])

    def test_unknown_host_names_get_only_probes(self):
        api = self.serve("--http-names", "Walrus.example")
        self.refused(api.with_headers({"Host": "other.example"}).send("GET /topics"), 421, "--http-names")
        for path, status in (("/", 421), ("/metrics", 421), ("/healthz", 200)):
            self.assertRegex(ask(api, f"GET {path}", host="other.example"), f"^HTTP/1.1 {status}")
        api.with_headers({"Host": "walrus.example:80"})("GET /topics")

    def test_by_default_a_forwarded_request_without_a_login_changes_nothing(self):
        forwarded = self.serve().with_headers({"X-Forwarded-For": "192.0.2.1"})
        self.refused(forwarded.send("PUT /topics/t"), 403, "--http-api full")
        self.assertFalse(forwarded("GET /login")["full_api"])
        forwarded("GET /cluster")

    def test_full_serves_forwarded_requests(self):
        self.serve("--http-api", "full").with_headers({"X-Forwarded-For": "192.0.2.1"})("PUT /topics/t")

    def test_status_serves_no_records_and_no_changes(self):
        api = self.serve("--http-api", "status")
        self.cli(api.node, "topic", "create", "1")
        for method, path in OPERATIONS:
            if (method != "GET" or "/records" in path) and path not in ("/v1/login", "/v1/login/oidc"):
                self.refused(api.send(method + " " + re.sub(r"{\w+}", "1", path.removeprefix("/v1"))), 403, "--http-api status")
        api("GET /topics/1")
