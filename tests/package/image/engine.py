"""As much of Docker's HTTP API as the modules of Testcontainers use, over containers.py. Every image is that of $IMAGE."""

import contextlib
import http.server
import json
import re
import secrets
import struct
import subprocess
import time
import urllib.parse

from containers import ENTRYPOINT, GATEWAY, Container

CREATED = "2026-01-01T00:00:00Z"
VERSION = {"Version": "28.0.0", "ServerVersion": "28.0.0", "ApiVersion": "1.44", "Os": "linux", "OSType": "linux", "Arch": "amd64",
           "OperatingSystem": "namespaces", "MemTotal": 2**30, "Labels": [], "Runtimes": {}}


class Engine(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Request)
        self.containers, self.executed = {}, {}

    def create(self, config):
        name = secrets.token_hex(32)
        config["Hostname"] = config.get("Hostname") or name[:12]
        ports = {int(port.split("/")[0]): 20000 + 10 * len(self.containers) + index for index, port in enumerate(config["ExposedPorts"])}
        self.containers[name] = Container(config["Hostname"], dict(each.split("=", 1) for each in config["Env"]),
                                          (config.get("Entrypoint") or ENTRYPOINT) + config["Cmd"], ports)
        self.containers[name].config = config
        return {"Id": name}

    def inspect(self, name):
        container = self.containers[name]
        ports = {f"{inner}/tcp": [{"HostIp": "127.0.0.1", "HostPort": str(outer)}] for inner, outer in container.ports.items()}
        state = {"Running": container.running(), "Status": "running" if container.running() else "exited", "ExitCode": 0,
                 "StartedAt": CREATED, "FinishedAt": "0001-01-01T00:00:00Z"}
        return {"Id": name, "Name": "/" + name, "Config": container.config, "State": state, "HostConfig": {"PortBindings": ports},
                "NetworkSettings": {"Ports": ports, "Networks": {"bridge": {"IPAddress": container.address, "Gateway": GATEWAY}}}}


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self):
        with contextlib.suppress(ConnectionError):  # a module hangs up once it has seen its line of the log
            super().handle()

    def body(self):
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        data = b""
        while chunk := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]:
            data += chunk
        return data

    def reply(self, status, value=None):
        data = b"" if value is None else json.dumps(value).encode()
        self.send_response(status)
        for header in ("Content-Type", "application/json"), ("Content-Length", len(data)), ("Api-Version", VERSION["ApiVersion"]):
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(data)

    def stream(self, text, goes_on):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/vnd.docker.multiplexed-stream\r\nConnection: close\r\n\r\n")
        self.close_connection, sent, more = True, 0, True
        while more:
            more, data = goes_on(), text().encode()[sent:]
            self.wfile.write(data and struct.pack(">BxxxI", 1, len(data)) + data)
            sent += len(data)
            time.sleep(0.02)

    def do_GET(self):
        path, _, query = re.sub(r"^/v[\d.]+", "", self.path).partition("?")
        engine, body, query = self.server, self.body(), dict(urllib.parse.parse_qsl(query))
        match path.split("/")[1:]:
            case ["_ping"]:
                self.reply(200)
            case ["version" | "info"]:
                self.reply(200, VERSION)
            case ["networks"]:
                self.reply(200, [] if "filters" in query else [{"Name": "bridge"}])
            case ["volumes"]:
                self.reply(200, {"Volumes": []})
            case ["images" | "containers", "json"]:
                self.reply(200, [])
            case ["images", *_, "json"]:
                self.reply(200, {"Id": "sha256:0", "Created": CREATED, "Os": "linux", "Architecture": "amd64", "Config": {}})
            case ["containers", "create"]:
                self.reply(201, engine.create(json.loads(body)))
            case ["containers", name, "json"]:
                self.reply(200, engine.inspect(name))
            case ["containers", name, "start"]:
                engine.containers[name].start()
                self.reply(204)
            case ["containers", name, "stop" | "kill"] | ["containers", name]:
                engine.containers[name].stop()
                self.reply(204)
            case ["containers", name, "archive"]:
                container = engine.containers[name]
                (container.folder / "archive").write_bytes(body)
                subprocess.run(["tar", "-xf", container.folder / "archive", "-C", f"{container.root}/{query['path']}"], check=True,
                               capture_output=True)
                self.reply(200)
            case ["containers", name, "logs"]:
                self.stream(engine.containers[name].log, lambda: query.get("follow") in ("1", "true") and engine.containers[name].running())
            case ["containers", name, "exec"]:
                engine.executed[number := secrets.token_hex(8)] = engine.containers[name].execute(*json.loads(body)["Cmd"])
                self.reply(201, {"Id": number})
            case ["exec", number, "start"]:
                self.stream(lambda: engine.executed[number].stdout, lambda: False)
            case ["exec", number, "json"]:
                self.reply(200, {"Running": False, "ExitCode": engine.executed[number].returncode})
            case _:
                self.reply(404, {"message": f"engine.py has no {path}"})

    do_HEAD = do_POST = do_PUT = do_DELETE = do_GET

    def log_message(self, *_):
        pass
