"""edit_counts.py remove|raise FILE: changes the row counts in the head of a backup of a few small tables, by ddb-backup(5)."""
import re
import struct
import sys
import zlib


def crc64(data, crc):
    crc ^= 2**64 - 1
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0xC96C5795D7870F42 if crc & 1 else 0)
    return crc ^ 2**64 - 1


def edited(head, how):
    if how == "raise":
        return head[:-1] + bytes([head[-1] + 1])
    counts = re.search(rb"[\x91-\x9f](\x93([\x00-\x7f]|\xcc.|\xcd..){3})+\Z", head, re.DOTALL)
    return bytes([head[0] - 1]) + head[1 : counts.start()]


with open(sys.argv[2], "r+b") as file:
    blocks, checksum = [], 0
    while header := file.read(24):
        kind, packed, size = struct.unpack("<4xBB2xI12x", header)
        payload = zlib.decompress(file.read(size), -15) if packed else file.read(size)
        if kind == 1:
            payload = edited(payload, sys.argv[1])
        header = struct.pack("<4sB3xII", b"ddbB", kind, len(payload), len(payload))
        checksum = crc64(header + payload, checksum)
        blocks.append(header + struct.pack("<Q", checksum) + payload)
    file.seek(0)
    file.truncate()
    file.writelines(blocks)
