"""Mocks of S3, of the services that give credentials, and of a proxy. Each listens on a free port of loopback."""

import base64
import calendar
import collections
import email.utils
import hashlib
import hmac
import http.client
import http.server
import json
import re
import select
import socket
import ssl
import threading
import time
import urllib.parse
import uuid
from xml.etree import ElementTree
from xml.sax.saxutils import escape

Request = collections.namedtuple("Request", "method target path query headers body")
Response = collections.namedtuple("Response", "status body headers", defaults=(b"", {}))
HANG_UP = Response(0)


def tag(name, text):
    return f"<{name}>{escape(text)}</{name}>"


def refusal(status, code, message="refused", **headers):
    return Response(status, f"<Error>{tag('Code', code)}{tag('Message', message)}</Error>",
                    {name.replace("_", "-"): value for name, value in headers.items()})


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def serve(self):
        length = int(self.headers.get("content-length", 0))
        url = urllib.parse.urlsplit(self.path)
        request = Request(self.command, self.path, urllib.parse.unquote(url.path), dict(urllib.parse.parse_qsl(url.query, True)),
                          self.headers, self.rfile.read(length))
        self.server.requests.append(request)
        answer = self.server.disturb(request) or self.server.answer(request)
        if answer is HANG_UP:
            self.close_connection = True
            return
        body = answer.body.encode() if isinstance(answer.body, str) else answer.body
        self.send_response_only(answer.status)
        date = email.utils.formatdate(time.time() + self.server.ahead_s, usegmt=True)
        for name, value in {"date": date, "content-length": len(body), **answer.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)
        if self.command == "CONNECT" and answer.status == 200:
            self.tunnel(int(self.path.rpartition(":")[2]))

    do_GET = do_PUT = do_POST = do_DELETE = do_CONNECT = serve

    def tunnel(self, port):
        self.close_connection = True
        with socket.create_connection(("127.0.0.1", port)) as far:
            other = {far: self.connection, self.connection: far}
            while piece := (source := select.select(list(other), [], [])[0][0]).recv(65536):
                other[source].sendall(piece)

    def log_message(self, *_):
        pass


class Mock(http.server.ThreadingHTTPServer):
    """Records its requests. A test may set `disturb`, whose result replaces the answer unless it is None."""

    def __init__(self, test, certificate=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{certificate}.crt", f"{certificate}.key")
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server_port}"
        self.requests, self.disturb, self.ahead_s = [], lambda _: None, 0
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def handle_error(self, *_):
        """Tests kill their clients."""


class Store(Mock):
    """One bucket with Object Lock. It checks signatures, their time, and checksums."""

    def __init__(self, test, certificate=None):
        super().__init__(test, certificate)
        self.objects, self.uploads = {}, {}
        self.keys = {"tester": ("tester-secret", None)}  # the secret and the token of each id
        self.signers = []  # the id of each accepted request

    def check_signature(self, r):
        key_id, scope, names, signature = re.fullmatch(
            r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)", r.headers["authorization"]).groups()
        if key_id not in self.keys:
            return refusal(403, "InvalidAccessKeyId")
        secret, token = self.keys[key_id]
        if r.headers["x-amz-security-token"] != token:
            return refusal(400, "ExpiredToken")
        if abs(calendar.timegm(time.strptime(r.headers["x-amz-date"], "%Y%m%dT%H%M%SZ")) - time.time() - self.ahead_s) > 900:
            return refusal(403, "RequestTimeTooSkewed")
        if any(name.startswith("x-amz-") and name not in names.split(";") for name in r.headers):
            return refusal(403, "AccessDenied", "a header is not signed")
        query = "&".join(f"{name}={urllib.parse.quote(value, safe='')}" for name, value in sorted(r.query.items()))
        canonical = "\n".join([r.method, urllib.parse.quote(r.path), query, *(f"{name}:{r.headers[name]}" for name in names.split(";")),
                               "", names, hashlib.sha256(r.body).hexdigest()])
        text = "\n".join(["AWS4-HMAC-SHA256", r.headers["x-amz-date"], scope, hashlib.sha256(canonical.encode()).hexdigest()])
        key = f"AWS4{secret}".encode()
        for step in (*scope.split("/"), text):
            key = hmac.digest(key, step.encode(), "sha256")
        if key.hex() != signature:
            return refusal(403, "SignatureDoesNotMatch")
        self.signers.append(key_id)
        return None

    def answer(self, r):
        if refused := self.check_signature(r):
            return refused
        key = r.path.removeprefix("/bucket/")
        if r.method == "PUT" and r.headers["content-md5"] != base64.b64encode(hashlib.md5(r.body).digest()).decode():
            return refusal(400, "InvalidRequest", "Object Lock needs a checksum")
        if "x-amz-server-side-encryption" in r.headers and (r.method == "GET" or "uploadId" in r.query):
            return refusal(400, "InvalidArgument", "this request takes no encryption")
        if "uploads" in r.query or "uploadId" in r.query:
            return self.multipart(r, key)
        if not key:
            return self.listing(r.query["prefix"], r.query.get("start-after", ""))
        if r.method == "PUT":
            self.objects[key] = r.body
            return Response(200)
        if r.method == "DELETE":
            self.objects.pop(key, None)
            return Response(204)
        if key not in self.objects:
            return refusal(404, "NoSuchKey")
        first, last = map(int, r.headers["range"].removeprefix("bytes=").split("-"))
        part = self.objects[key][first:last + 1]
        return Response(206, part) if part else refusal(416, "InvalidRange")

    def multipart(self, r, key):
        if r.method == "GET":
            return Response(200, "<ListMultipartUploadsResult/>")
        if "uploads" in r.query:
            self.uploads[(upload := uuid.uuid4().hex)] = {}
            return Response(200, f"<InitiateMultipartUploadResult>{tag('UploadId', upload)}</InitiateMultipartUploadResult>")
        if r.query["uploadId"] not in self.uploads:
            return refusal(404, "NoSuchUpload")
        if r.method == "PUT":
            etag = f'"{r.query["partNumber"]}&<"'
            self.uploads[r.query["uploadId"]][etag] = r.body
            return Response(200, headers={"etag": etag})
        parts = self.uploads.pop(r.query["uploadId"])
        if r.method == "DELETE":
            return Response(204)
        self.objects[key] = b"".join(parts[etag.text] for etag in ElementTree.fromstring(r.body).iter("ETag"))
        return Response(200, f"  <?xml version='1.0'?><CompleteMultipartUploadResult>{tag('ETag', 'x')}</CompleteMultipartUploadResult>")

    def listing(self, prefix, after):
        names = sorted({prefix + "".join(key[len(prefix):].partition("/")[:2]) for key in list(self.objects) if key.startswith(prefix)})
        rows = [("CommonPrefixes", "Prefix", name) if name.endswith("/") else ("Contents", "Key", name) for name in names if name > after]
        return Response(200, "<ListBucketResult>" + tag("EncodingType", "url") + "".join(
            f"<{row}>{tag(field, urllib.parse.quote_plus(name))}</{row}>" for row, field, name in rows) + "</ListBucketResult>")


class Roles(Mock):
    """STS, a container's endpoint and the instance metadata service. Each answer has new credentials for the store."""

    def __init__(self, test, store):
        super().__init__(test)
        self.store, self.life_s, self.token = store, 3600, "first-secret+token"

    def issue(self, token_name):
        key_id = uuid.uuid4().hex
        secret, token = self.store.keys[key_id] = (f"{key_id}-secret", f"{key_id}/secret+token")
        end = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + self.store.ahead_s + self.life_s))
        return {"AccessKeyId": key_id, "SecretAccessKey": secret, token_name: token, "Expiration": end}

    def answer(self, r):
        if r.path == "/process":
            return Response(200, json.dumps({"Version": 1, **self.issue("SessionToken")}))
        if r.path == "/container":
            return Response(200, json.dumps(self.issue("Token"))) if r.headers["authorization"] == self.token else Response(401, self.token)
        return self.metadata(r) if r.path.startswith("/latest/") else self.sts(dict(urllib.parse.parse_qsl(r.body.decode())))

    def sts(self, form):
        if form != {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": "arn:aws:iam::1:role/archiver",
                    "RoleSessionName": "quorumd", "WebIdentityToken": self.token}:
            return Response(400, f"<ErrorResponse>{refusal(400, 'InvalidIdentityToken', form['WebIdentityToken']).body}</ErrorResponse>")
        fields = "".join(tag(*field) for field in self.issue("SessionToken").items())
        return Response(200, '<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">'
                             f"<AssumeRoleWithWebIdentityResult><Credentials>{fields}</Credentials>"
                             "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>")

    def metadata(self, r):
        if (r.method, r.path) == ("PUT", "/latest/api/token") and "x-aws-ec2-metadata-token-ttl-seconds" in r.headers:
            return Response(200, self.token)
        if r.headers["x-aws-ec2-metadata-token"] != self.token:
            return Response(401)
        role = r.path.removeprefix("/latest/meta-data/iam/security-credentials/")
        if role == "archiver":
            return Response(200, json.dumps({"Code": "Success", **self.issue("Token")}))
        return Response(404) if role else Response(200, "archiver\n")


class Proxy(Mock):
    """Takes every host for loopback, and demands a password."""

    def answer(self, r):
        if r.headers["proxy-authorization"] != "Basic " + base64.b64encode(b"ann:p@ss-secret").decode():
            return Response(407, f"wrong: {base64.b64decode(r.headers['proxy-authorization'][6:])}")
        if r.method == "CONNECT":
            return Response(200)
        url = urllib.parse.urlsplit(r.target)
        far = http.client.HTTPConnection("127.0.0.1", url.port)
        far.request(r.method, f"{url.path}?{url.query}", r.body, dict(r.headers))
        with far.getresponse() as answer:
            return Response(answer.status, answer.read(), {"etag": answer.headers.get("etag", "")})
