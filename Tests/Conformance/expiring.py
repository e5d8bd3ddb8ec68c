"""Tokens and certificates that expire soon."""

import base64
import hmac
import json
import time
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

DAY = 86_400


def redated(token, secret, lifetime, left):
    """Returns `token` as if it had been issued for `lifetime` seconds, of which `left` remain."""
    header, claims, _ = token.strip().split(".")
    expiry = int(time.time()) + left
    claims = json.loads(base64.urlsafe_b64decode(claims + "=="))
    claims.update(exp=expiry, regdns_issued_at=expiry - lifetime)
    message = f"{header}.{encoded(json.dumps(claims).encode())}"
    return f"{message}.{encoded(hmac.digest(secret, message.encode(), 'sha256'))}"


def encoded(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def certificate(name, days):
    """Returns a self-signed CA certificate that expires in `days`, which may be negative, and its key. Both are PEM."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    builder = x509.CertificateBuilder(subject, subject, key.public_key(), x509.random_serial_number())
    builder = builder.not_valid_before(now - timedelta(days=365)).not_valid_after(now + timedelta(days=days))
    signed = builder.add_extension(x509.BasicConstraints(True, None), True).sign(key, hashes.SHA256())
    pem = serialization.Encoding.PEM
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return signed.public_bytes(pem).decode(), private.decode()


def expiring(node, headers=None):
    """Returns the kind and the name of each credential in the node's list."""
    listed = node.call("GET", "/api/v1/status", headers=headers).get("expiring_credentials", [])
    return sorted((each["kind"], each["message"].rsplit(" ", 3)[0]) for each in listed)
