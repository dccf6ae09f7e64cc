"""s3_mock.py DIR [CERTIFICATE]: a strict S3 server at $S3_MOCK_HOST with the one bucket "shop", and faults on request.

DIR/port      written when it listens
DIR/shop      the objects, as files
DIR/uploads   a folder for each unfinished upload
DIR/token     if it exists, the only session token that has not expired
DIR/faults    lines "OPERATION FAULT", each used once and in order; see Handler.answer()
DIR/always    such lines that stay
DIR/policy    lines "HEADER VALUE" that a request must have to create a file, and a part of an upload must not
DIR/log       a line "OPERATION STATUS KEY" for each request
"""

import base64
import hashlib
import hmac
import os
import re
import shutil
import ssl
import sys
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, quote, unquote
from xml.etree import ElementTree
from xml.sax.saxutils import escape

ROOT = Path(sys.argv[1])
OBJECTS, UPLOADS = ROOT / "shop", ROOT / "uploads"
SECRET = "made/up+secret"
AUTHORIZATION = r"AWS4-HMAC-SHA256 Credential=MADEUP/(\d{8}/us-east-1/s3/aws4_request), ?SignedHeaders=(\S+), ?Signature=(\w+)"
TOKEN_MARK = "+/= &"  # what a client must encode
LOCK = threading.Lock()


class Refusal(Exception):
    """A status and an error code."""


def require(condition, status, code):
    if not condition:
        raise Refusal(status, code)


def element(name, *children, **texts):
    inner = "".join(f"<{key}>{escape(str(text))}</{key}>" for key, text in texts.items())
    return f"<{name}>{inner}{''.join(children)}</{name}>"


def lines(name):
    try:
        return (ROOT / name).read_text().splitlines()
    except FileNotFoundError:
        return []


def next_fault(operation):
    once = lines("faults")
    for line in once + lines("always"):
        if line.split()[0] == operation:
            if line in once:
                once.remove(line)
                (ROOT / "faults").write_text("".join(f"{rest}\n" for rest in once))
            return line.split()[1:]
    return []


def etag(content):
    return f'"{hashlib.md5(content).hexdigest()}"'


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def check_signature(self, path):
        match = re.fullmatch(AUTHORIZATION, self.headers.get("Authorization", ""))
        require(match, 400, "AuthorizationHeaderMalformed")
        scope, signed, signature = match.groups()
        names = signed.split(";")
        needed = {"host"} | {name.lower() for name in self.headers if name.lower().startswith("x-amz-")}
        require(needed <= set(names) and names == sorted(set(names)), 403, "AccessDenied")
        digest = hashlib.sha256(self.body).hexdigest()
        require(self.headers["x-amz-content-sha256"] == digest, 400, "XAmzContentSHA256Mismatch")
        query = "&".join(f"{name}={quote(value, safe='')}" for name, value in sorted(self.query.items()))
        headers = "".join(f"{name}:{','.join(self.headers.get_all(name, ['absent']))}\n" for name in names)
        request = "\n".join([self.command, quote(path), query, headers, signed, digest])
        text = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope, hashlib.sha256(request.encode()).hexdigest()])
        key = f"AWS4{SECRET}".encode()
        for step in [*scope.split("/"), text]:
            key = hmac.digest(key, step.encode(), "sha256")
        require(key.hex() == signature, 403, "SignatureDoesNotMatch")
        require(lines("token") in ([], [self.headers["x-amz-security-token"]]), 400, "ExpiredToken")

    def operation(self):
        if "uploadId" in self.query:
            return {"PUT": "part", "POST": "complete", "DELETE": "abort"}[self.command]
        if "uploads" in self.query:
            return "begin" if self.key else "uploads"
        return self.command.lower() if self.key else "list"

    def on_list(self):
        require(self.query["list-type"] == "2" and self.query["delimiter"] == "/", 400, "InvalidArgument")
        prefix, after = self.query["prefix"], self.query.get("continuation-token", TOKEN_MARK)
        require(after.startswith(TOKEN_MARK), 400, "InvalidArgument")
        files = (OBJECTS / prefix.rpartition("/")[0]).glob("*")
        keys = sorted(str(file.relative_to(OBJECTS)) for file in files if file.is_file())
        keys = [key for key in keys if key.startswith(prefix) and TOKEN_MARK + key > after]
        keys = [key for key in keys if key > self.query.get("start-after", "")]
        page = keys[: 2 if after == TOKEN_MARK else 1000]
        more = {"NextContinuationToken": TOKEN_MARK + page[-1]} if page != keys else {}
        entries = [element("Contents", Key=key, Size=(OBJECTS / key).stat().st_size) for key in page]
        return 200, element("ListBucketResult", *entries, IsTruncated="true" if more else "false", **more)

    def on_get(self):
        require((OBJECTS / self.key).is_file(), 404, "NoSuchKey")
        content = (OBJECTS / self.key).read_bytes()
        if "Range" not in self.headers:
            return 200, content
        first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
        require(first <= last and first < len(content), 416, "InvalidRange")
        return 206, content[first : last + 1]

    def store(self, content):
        file = OBJECTS / self.key
        require(self.headers["If-None-Match"] != "*" or not file.exists(), 412, "PreconditionFailed")
        file.parent.mkdir(parents=True, exist_ok=True)
        (ROOT / "new").write_bytes(content)
        (ROOT / "new").rename(file)

    def on_put(self):
        self.store(self.body)
        return 200, b""

    def on_delete(self):
        (OBJECTS / self.key).unlink(missing_ok=True)
        return 204, b""

    def on_begin(self):
        upload = UPLOADS / f"{uuid.uuid4()}+="
        upload.mkdir()
        (upload / "key").write_text(self.key)
        return 200, element("InitiateMultipartUploadResult", UploadId=upload.name)

    def upload(self):
        upload = UPLOADS / self.query["uploadId"]
        require(upload.is_dir() and (upload / "key").read_text() == self.key, 404, "NoSuchUpload")
        return upload

    def on_part(self):
        require(1 <= int(self.query["partNumber"]) <= 1000, 400, "InvalidArgument")
        (self.upload() / self.query["partNumber"]).write_bytes(self.body)
        return 200, b""

    def on_complete(self):
        parts = []
        for number, part in enumerate(ElementTree.fromstring(self.body), 1):
            require(part.findtext("{*}PartNumber") == str(number), 400, "InvalidPartOrder")
            parts.append((self.upload() / str(number)).read_bytes())
            require(part.findtext("{*}ETag") == etag(parts[-1]), 400, "InvalidPart")
        require(all(len(part) == len(parts[0]) >= 5 << 20 for part in parts[:-1]), 400, "EntityTooSmall")
        require(len(parts[-1]) <= len(parts[0]), 400, "InvalidPart")
        self.store(b"".join(parts))
        self.on_abort()
        return 200, element("CompleteMultipartUploadResult", Key=self.key)

    def on_abort(self):
        shutil.rmtree(self.upload())
        return 204, b""

    def on_uploads(self):
        after = self.query.get("key-marker", ""), self.query.get("upload-id-marker", "")
        found = sorted(((upload / "key").read_text(), upload.name) for upload in UPLOADS.iterdir())
        for key, name in found:
            if key.startswith(self.query["prefix"]) and (key, name) > after:
                more = {"IsTruncated": "true", "NextKeyMarker": key, "NextUploadIdMarker": name}
                return 200, element("ListMultipartUploadsResult", element("Upload", Key=key, UploadId=name), **more)
        return 200, element("ListMultipartUploadsResult", IsTruncated="false")

    def check_policy(self):
        for header, value in map(str.split, lines("policy")):
            creating = ("put", "complete" if header == "If-None-Match" else "begin")
            require(self.headers[header] == (value if self.operation() in creating else None), 403, "AccessDenied")

    def answer(self, path, fault):
        """Faults: "STATUS CODE"; "blank", an empty 200; "expire", the token changes; "unconditional", If-None-Match is not
        implemented; "lose" and "cut", the request has its effect, and none or half of its reply arrives; "pass", none."""
        if fault == ["expire"]:
            (ROOT / "token").write_text(uuid.uuid4().hex)
        self.check_signature(path)
        require(path.split("/")[1] == "shop", 404, "NoSuchBucket")
        require(self.command in ("GET", "DELETE") or "Content-Length" in self.headers, 411, "MissingContentLength")
        md5 = base64.b64encode(hashlib.md5(self.body).digest()).decode()
        require(self.command != "PUT" or self.headers["Content-MD5"] == md5, 400, "InvalidDigest")
        require(fault != ["unconditional"] or "If-None-Match" not in self.headers, 501, "NotImplemented")
        self.check_policy()
        if fault[:1] == ["409"] and self.operation() == "complete":
            self.on_abort()
        if len(fault) == 2:
            raise Refusal(int(fault[0]), fault[1])
        return (200, b"  ") if fault == ["blank"] else getattr(self, f"on_{self.operation()}")()

    def serve(self):
        path, _, query = self.path.partition("?")
        self.key = unquote(path)[1:].partition("/")[2]
        self.query = dict(parse_qsl(query, keep_blank_values=True))
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with LOCK, open(ROOT / "log", "a") as log:
            fault = next_fault(self.operation())
            try:
                status, body = self.answer(unquote(path), fault)
            except Refusal as refusal:
                status, body = refusal.args[0], element("Error", Code=refusal.args[1], Message="Two\nlines.")
            print(self.operation(), status, self.key, file=log)
        self.close_connection = fault in (["lose"], ["cut"])
        if fault == ["lose"]:
            return
        if isinstance(body, str):
            body = f' <?xml version="1.0" encoding="UTF-8"?>\n{body}'.encode()
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.send_header("ETag", etag(self.body))
        self.send_header("Location", "/shop/redirected")
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if fault == ["cut"] else body)

    do_GET = do_PUT = do_POST = do_DELETE = serve


def main():
    OBJECTS.mkdir(parents=True)
    UPLOADS.mkdir()
    server = ThreadingHTTPServer((os.environ["S3_MOCK_HOST"], 0), Handler)
    if len(sys.argv) > 2:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(sys.argv[2])
        server.socket = context.wrap_socket(server.socket, server_side=True)
    (ROOT / "port").write_text(str(server.server_port))
    server.serve_forever()


main()
