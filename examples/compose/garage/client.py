"""A client of Garage's S3 API for Minos. It needs only Python's standard library."""
import hashlib
import hmac
import json
import sys
import time
from urllib.error import HTTPError
from urllib.request import HTTPRedirectHandler, ProxyHandler, Request, build_opener

# Garage's admin actions, each with its call and its body.
ACTIONS = {"snapshot": ("CreateMetadataSnapshot", {}), "repair": ("LaunchRepairOperation", {"repairType": "tables"})}
host = timeout = access = None


class NoRedirects(HTTPRedirectHandler):
    """After a redirect, a refused connection could be that of a second request."""

    def redirect_request(self, *_):
        return None


send = build_opener(ProxyHandler({}), NoRedirects).open


def decode(text):
    """Passes an empty or damaged value on as one that nobody has written. An error would hide it from Minos."""
    try:
        return json.loads(text.decode())
    except ValueError:
        return f"no JSON: {text!r}"


def admin(call, body=None):
    data = None if body is None else json.dumps(body).encode()
    return json.load(send(Request(f"http://{host}:3903/v2/{call}", data, {"Authorization": "Bearer example"}), timeout=5))


def s3(method, key, data=None):
    """Sends one request with AWS's Signature Version 4, and never sends it again."""
    now, payload = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(data or b"").hexdigest()
    headers = {"host": f"{host}:3900", "x-amz-content-sha256": payload, "x-amz-date": now}
    names, scope = ";".join(headers), f"{now[:8]}/garage/s3/aws4_request"
    request = "\n".join([method, f"/minos/{key}", "", *(":".join(pair) for pair in headers.items()), "", names, payload])
    text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(request.encode()).hexdigest()])
    signature = f"AWS4{access['secretAccessKey']}".encode()
    for part in [*scope.split("/"), text]:
        signature = hmac.digest(signature, part.encode(), "sha256")
    credential = f"Credential={access['accessKeyId']}/{scope}"
    headers["authorization"] = f"AWS4-HMAC-SHA256 {credential},SignedHeaders={names},Signature={signature.hex()}"
    return send(Request(f"http://{host}:3900/minos/{key}", data, headers, method=method), timeout=timeout).read()


def perform(f, key=None, input=None, node=None, nodes=None, timeout_ms=None, **_):
    global host, timeout, access
    if f == "describe":
        return {"functions": ["get", "put"], "admin_actions": {name: {"on": "any"} for name in ACTIONS}}
    if f == "open":
        host, timeout = nodes[node], timeout_ms / 1000
        access = admin("GetKeyInfo?search=minos&showSecretKey=true")
    elif f == "get":
        try:
            return decode(s3("GET", key))
        except HTTPError as error:
            if b"NoSuchKey" not in error.read():
                raise
    elif f == "put":
        s3("PUT", key, json.dumps(input).encode())
    elif f == "admin":
        call, body = ACTIONS[input]
        answer = admin(f"{call}?node=self", body)
        if not answer["success"]:
            raise OSError(answer["error"])
        return answer
    else:
        raise ValueError(f"no function {f}")


for line in sys.stdin:
    request = json.loads(line)
    try:
        answer = {"ok": perform(**request)}
    except Exception as error:
        is_unsent = isinstance(getattr(error, "reason", None), ConnectionRefusedError)
        answer = {"fail" if is_unsent else "info": f"{type(error).__name__}: {error}"}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
