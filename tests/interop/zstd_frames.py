"""zstd frames (RFC 8878), built block by block."""
import struct

import kafka_wire as wire

ZSTD = 4  # in a batch's attributes
MAGIC = b"\x28\xb5\x2f\xfd"
RAW, REPEATED, COMPRESSED = range(3)


def block(kind, size, content, is_last=False):
    return struct.pack("<I", size << 3 | kind << 1 | is_last)[:3] + content


def batch_of(blocks, window_log, content_bytes=None, count=1):
    """A batch with one frame, which ends with an empty block as Java's frames do."""
    descriptor, size = (0, b"") if content_bytes is None else (0x80, struct.pack("<I", content_bytes))
    header = MAGIC + bytes([descriptor, window_log - 10 << 3]) + size
    return wire.batch(header + blocks + block(RAW, 0, b"", True), count=count, attributes=ZSTD)


def record_head(value_bytes):
    """A record without a key, up to its value. One zero must follow the value."""
    head = b"\0\0\0" + wire.varint(-1) + wire.varint(value_bytes)
    return wire.varint(len(head) + value_bytes + 1) + head


def raw(content):
    return block(RAW, len(content), content)


def zeros(count, block_bytes=1 << 17):
    return b"".join(block(REPEATED, min(count - at, block_bytes), b"\0") for at in range(0, count, block_bytes))


def zstd_batch(value_bytes, window_log=27):
    """One record of zeros, in a frame like Java's at level 22: no content size, and a window of 128 MiB."""
    return batch_of(raw(record_head(value_bytes)) + zeros(value_bytes + 1), window_log)
