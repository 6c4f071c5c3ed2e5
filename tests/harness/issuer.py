"""Publishes keys as an identity provider does, and signs the tokens that none would. tests/ecosystem/oauth has a real provider."""

import base64
import contextlib
import hashlib
import hmac
import http.server
import json
import threading
import time
import urllib.parse

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa

CURVES = {"ES256": ec.SECP256R1(), "ES384": ec.SECP384R1(), "ES512": ec.SECP521R1()}


def encoded(part):
    return base64.urlsafe_b64encode(part if isinstance(part, bytes) else json.dumps(part).encode()).decode().rstrip("=")


def public_jwk(name, key):
    numbers = key.public_key().public_numbers()
    size = (key.key_size + 7) // 8
    if isinstance(key, rsa.RSAPrivateKey):
        return {"kid": name, "kty": "RSA", "n": encoded(numbers.n.to_bytes(size)), "e": "AQAB"}
    return {"kid": name, "kty": "EC", "crv": f"P-{key.key_size}", "x": encoded(numbers.x.to_bytes(size)),
            "y": encoded(numbers.y.to_bytes(size))}


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError):  # the node has given up
            super().handle()

    def reply(self, status, body, **headers):
        self.send_response(status)
        for name, value in {"Content-Length": len(json.dumps(body)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self):
        issuer = self.server
        path, _, query = self.path.partition("?")
        issuer.asked.append(path)
        issuer.may_answer.wait()
        if issuer.is_down:
            return self.reply(503, {})
        if path == "/keys":
            return self.reply(200, issuer.key_set())
        if path == "/authorize":
            asked = dict(urllib.parse.parse_qsl(query))
            code = issuer.code(asked["code_challenge"], nonce=asked["nonce"])
            return self.reply(303, {}, Location=f"{asked['redirect_uri']}?code={code}&state={asked['state']}")
        return self.reply(200, {"issuer": issuer.url, "jwks_uri": f"{issuer.url}/keys?tenant=1", "token_endpoint": f"{issuer.url}/token",
                                "authorization_endpoint": f"{issuer.url}/authorize"})

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if form["grant_type"] == "client_credentials":
            self.server.asked.append(form)
            client, secret = map(urllib.parse.unquote, base64.b64decode(self.headers["Authorization"].split()[1]).decode().split(":"))
            if self.server.clients.get(client) != secret:
                return self.reply(401, {"error": "invalid_client"})
            life = self.server.token_seconds
            return self.reply(200, {"access_token": self.server.token(sub=client, exp=int(time.time()) + life), "expires_in": life})
        tokens = self.server.codes.pop((form["code"], challenge_of(form["code_verifier"])), None)
        self.reply(*((200, tokens) if tokens else (400, {"error": "invalid_grant"})))


def challenge_of(verifier):
    return encoded(hashlib.sha256(verifier.encode()).digest())


class Issuer(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.flags = ["--oidc-issuer", self.url, "--oidc-audience", "walrus", "--oidc-groups-claim", "groups"]
        self.keys = {name: ec.generate_private_key(curve) for name, curve in CURVES.items()}
        self.keys |= {"rsa": rsa.generate_private_key(65537, 2048), "short": rsa.generate_private_key(65537, 1024),
                      "next": ec.generate_private_key(CURVES["ES256"])}
        self.published = set(self.keys) - {"next"}
        self.asked, self.codes, self.signed, self.is_down, self.may_answer = [], {}, [], False, threading.Event()
        self.clients, self.token_seconds = {}, 3600  # secrets by id, for the client credentials grant
        self.may_answer.set()
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def __exit__(self, *_):
        self.may_answer.set()
        self.shutdown()
        self.server_close()

    def key_set(self):
        return {"keys": [public_jwk(name, self.keys[name]) for name in self.published]}

    def token(self, key="ES256", algorithm="ES256", header=None, **claims):
        """None leaves out a claim, or a member of the header."""
        now = int(time.time())
        parts = ({"alg": algorithm, "kid": key, **(header or {})},
                 {"iss": self.url, "aud": "walrus", "sub": "shop", "iat": now, "exp": now + 3600, **claims})
        text = ".".join(encoded({name: value for name, value in part.items() if value is not None}) for part in parts)
        self.signed.append(f"{text}.{encoded(jwt.algorithms.get_default_algorithms()[algorithm].sign(text.encode(), self.keys[key]))}")
        return self.signed[-1]

    def code(self, challenge, access_token="opaque", **claims):
        code = f"code-{len(self.signed)}"
        id_token = self.token(**{"aud": "console", "sub": "reader", "groups": ["staff"], **claims})
        self.codes[code, challenge] = {"id_token": id_token, "access_token": access_token}
        return code

    def cases(self):
        """Name → token and the words of Walrus's refusal; no words for a good one."""
        token, now = self.token, int(time.time())
        head, body, signature = token().split(".")
        public = self.keys["rsa"].public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        shared = f"{encoded({'alg': 'HS256', 'kid': 'rsa'})}.{body}"
        return {
            **{name: (token("rsa", name), "") for name in ("RS256", "RS384", "RS512", "PS256", "PS384", "PS512")},
            **{name: (token(name, name), "") for name in CURVES},
            "several audiences": (token(aud=["other", "walrus"]), ""),
            "no key id": (token(header={"kid": None}), ""),
            "no time of issue": (token(iat=None), ""),
            "valid in 20 s": (token(nbf=now + 20), ""),
            "many groups": (token(groups=[f"{number:020}" for number in range(1000)]), ""),
            "no signature": (f"{encoded({'alg': 'none'})}.{body}.", "not signed with"),
            "signature cut off": (f"{head}.{body}.", "no signature"),
            "HMAC with the public key": (f"{shared}.{encoded(hmac.digest(public, shared.encode(), 'sha256'))}", "not signed with"),
            "algorithm of another key type": (token(header={"alg": "RS256"}), "not signed by a key"),
            "algorithm of another curve": (token("ES256", "ES384"), "malformed"),
            "signature of zeros": (f"{head}.{body}.{encoded(bytes(64))}", "not signed by a key"),
            "changed claims": (f"{head}.{token(sub='root').split('.')[1]}.{signature}", "not signed by a key"),
            "unknown key": (token("next"), "not signed by a key"),
            "key in the header": (token("next", header={"jwk": public_jwk("next", self.keys["next"])}), "not signed by a key"),
            "short key": (token("short", "RS256"), "not signed by a key"),
            "unknown extension": (token(header={"crit": ["x"], "x": 1}), "crit"),
            "other issuer": (token(iss=self.url + "/"), "issuer"),
            "no issuer": (token(iss=None), "issuer"),
            "other audience": (token(aud="walrus2"), "audience"),
            "no audience": (token(aud=None), "audience"),
            "expired": (token(iat=now - 900, exp=now - 600), "expired"),
            "just expired": (token(iat=now - 900, exp=now - 1), "expired"),
            "no expiry": (token(exp=None), "claim exp"),
            "expiry as text": (token(exp=str(now + 3600)), "claim exp"),
            "valid in an hour": (token(nbf=now + 3000), "not valid yet"),
            "no user": (token(sub=None), "claim sub"),
            "ID token": (token(nonce="n"), "ID token"),
            "opaque": ("opaque", "no signed JWT"),
            "oversized": (token(filler="x" * 26000), "more than 32768 bytes"),
        }
