"""A registry on 127.0.0.1:5000 with one image. It has no files, and the variables of Microsoft's base images."""
import hashlib
import json
from http.server import BaseHTTPRequestHandler, HTTPServer


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json"
CONFIG = json.dumps({
    "architecture": "amd64",
    "os": "linux",
    "config": {"Env": ["ASPNETCORE_HTTP_PORTS=8080", "DOTNET_RUNNING_IN_CONTAINER=true"]},
    "rootfs": {"type": "layers", "diff_ids": []},
    "history": [],
}).encode()
MANIFEST = json.dumps({
    "schemaVersion": 2,
    "mediaType": MANIFEST_TYPE,
    "config": {"mediaType": "application/vnd.docker.container.image.v1+json", "size": len(CONFIG), "digest": digest(CONFIG)},
    "layers": [],
}).encode()


class Registry(BaseHTTPRequestHandler):
    def handle(self):
        # The SDK tries TLS first, and waits for a response.
        if self.rfile.peek(1).startswith(b"\x16"):
            self.wfile.write(b"HTTP/1.0 400 Bad Request\r\n\r\n")
        else:
            super().handle()

    def do_GET(self):
        body, media_type = (MANIFEST, MANIFEST_TYPE) if "/manifests/" in self.path else (CONFIG, "application/json")
        self.send_response(200)
        self.send_header("Content-Type", media_type)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Docker-Content-Digest", digest(body))
        self.end_headers()
        self.wfile.write(body)


HTTPServer(("127.0.0.1", 5000), Registry).serve_forever()
