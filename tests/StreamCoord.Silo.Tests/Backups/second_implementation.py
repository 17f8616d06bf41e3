"""Follows docs/internals/encryption.md: decrypts each object and archive below a directory, and encrypts its reverse in its place."""

import base64
import hmac
import pathlib
import struct
import sys

from cryptography.cobblestone import Cobblestone256Decryptor, Cobblestone256Encryptor


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


key = base64.b64decode(sys.stdin.read().split("#")[0])
root = pathlib.Path(sys.argv[1])
for path in filter(pathlib.Path.is_file, root.rglob("*")):
    name = "/".join(path.relative_to(root).parts[1:]).encode()
    stored = path.read_bytes()
    decryptor = Cobblestone256Decryptor(key, stored[:28] + name)
    plain = decryptor.update(stored[28:]) + decryptor.finalize()

    prefix = b"SCCRYPT\x01" + hmac.digest(key, b"streamcoord key id", "sha256")[:8] + struct.pack(">q", len(plain) if name else -1)
    prefix += struct.pack(">I", crc32c(prefix))
    assert prefix == stored[:28]
    encryptor = Cobblestone256Encryptor(key, prefix + name)
    path.write_bytes(prefix + encryptor.update(plain[::-1]) + encryptor.finalize())
