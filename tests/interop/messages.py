"""Any request of the Kafka protocol in any version, as a dict, encoded by the schemas of proto/schemas.

A field that a dict leaves out gets its default, and a field that the version lacks is not sent, so
the same dict serves all versions. Only the schema parser is shared with the server.
"""
import functools
import struct
import sys
from pathlib import Path

import kafka_wire as wire

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tools" / "protogen"))
import protogen  # noqa: E402

FORMATS = {"int8": ">b", "int16": ">h", "uint16": ">H", "int32": ">i", "uint32": ">I", "int64": ">q",
           "bool": ">?", "float64": ">d", "error": ">h", "uuid": "16s"}


@functools.cache
def schemas():
    paths = (ROOT / "proto" / "schemas").glob("*/*.schema")
    return {message.name: message for path in paths for message in protogen.Parser(path).parse().messages}


schemas()  # The processes of a Runner's cases inherit the result.


def default_of(field):
    if field.default is not None:
        words = {"null": None, "true": True, "false": False}
        return words[field.default] if field.default in words else int(field.default, 0)
    if field.array:
        return []
    if field.base in ("bytes", "records", "uuid"):
        return b""
    return "" if field.base == "string" else 0 if field.base in FORMATS else {}


class Codec:
    """Encodes and decodes one version of one message."""

    def __init__(self, name, version):
        self.message, self.version = schemas()[name], version
        self.flexible = version >= self.message.flexible
        self._fields_by_layout = {}

    def encode(self, values):
        return self._write_struct(self.message.root, values)

    def decode(self, reader):
        values = self._read_struct(self.message.root, reader)
        if reader.rest():
            raise ValueError(f"{reader.rest()} bytes follow {self.message.name} v{self.version}")
        return values

    def _fields(self, layout):
        """The version's plain fields in order, and its tagged fields by tag."""
        if layout.name not in self._fields_by_layout:
            fields = [field for field in layout.fields if field.lo <= self.version <= field.hi]
            self._fields_by_layout[layout.name] = ([f for f in fields if f.tag is None],
                                                   {f.tag: f for f in fields if f.tag is not None})
        return self._fields_by_layout[layout.name]

    def _nullable(self, field):
        return field.null is not None and field.null[0] <= self.version <= field.null[1]

    def _write_struct(self, layout, values):
        if unknown := values.keys() - {field.name for field in layout.fields}:
            raise ValueError(f"{layout.name} has no field {unknown}")
        plain, tagged = self._fields(layout)
        parts = [self._write_field(field, values.get(field.name, default_of(field))) for field in plain]
        if self.flexible:
            given = {tag: self._write_field(f, values[f.name]) for tag, f in tagged.items() if f.name in values}
            parts.append(wire.uvarint(len(given)))
            parts += [wire.uvarint(tag) + wire.uvarint(len(given[tag])) + given[tag] for tag in sorted(given)]
        return b"".join(parts)

    def _write_length(self, value, classic):
        length = -1 if value is None else len(value)
        return wire.uvarint(length + 1) if self.flexible else classic(length)

    def _write_field(self, field, value):
        if field.array:
            return self._write_length(value, wire.int32) + b"".join(self._write(field.base, v) for v in value or [])
        if field.base in self.message.structs and self._nullable(field):
            return wire.int8(-1) if value is None else wire.int8(1) + self._write(field.base, value)
        return self._write(field.base, value)

    def _write(self, base, value):
        if base in FORMATS:
            return struct.pack(FORMATS[base], value)
        if base in self.message.structs:
            return self._write_struct(self.message.structs[base], value)
        content = value.encode() if isinstance(value, str) else value
        return self._write_length(content, wire.int16 if base == "string" else wire.int32) + (content or b"")

    def _read_struct(self, layout, reader):
        plain, tagged = self._fields(layout)
        values = {field.name: self._read_field(field, reader) for field in plain}
        for field in plain:
            if values[field.name] is None and not self._nullable(field):
                raise ValueError(f"{field.name} of {self.message.name} v{self.version} must not be null")
        for _ in range(reader.uvarint() if self.flexible else 0):
            field = tagged[reader.uvarint()]
            values[field.name] = self._read_field(field, wire.Reader(reader.take(reader.uvarint())))
        return values

    def _read_length(self, reader, classic):
        return reader.uvarint() - 1 if self.flexible else classic()

    def _read_field(self, field, reader):
        if field.array:
            count = self._read_length(reader, reader.int32)
            return None if count < 0 else [self._read(field.base, reader) for _ in range(count)]
        if field.base in self.message.structs and self._nullable(field) and reader.int8() < 0:
            return None
        return self._read(field.base, reader)

    def _read(self, base, reader):
        if base in FORMATS:
            return struct.unpack(FORMATS[base], reader.take(struct.calcsize(FORMATS[base])))[0]
        if base in self.message.structs:
            return self._read_struct(self.message.structs[base], reader)
        size = self._read_length(reader, reader.int16 if base == "string" else reader.int32)
        if size < 0:
            return None
        return reader.take(size).decode() if base == "string" else reader.take(size)


class Client(wire.Connection):
    """A connection that speaks every API: client.call("Heartbeat", 4, group_id="g")["error_code"]."""

    def __init__(self, port, host="127.0.0.1", timeout=120):
        super().__init__(port, host, timeout)

    def frame(self, api, version, **fields):
        codec = Codec(api + "Request", version)
        return wire.data(self.header(codec.message.number, version, codec.flexible) + codec.encode(fields))

    @staticmethod
    def decode(api, version, reader):
        """Decodes an answer that `receive` returned."""
        codec = Codec(api + "Response", version)
        if codec.flexible and api != "ApiVersions":
            reader.take(1)  # No tagged field is ever in a response header.
        return codec.decode(reader)

    def begin(self, api, version, **fields):
        """Sends a request; returns a function that waits for the answer."""
        self.send_raw(self.frame(api, version, **fields))
        wanted = self.correlation_id

        def answer():
            got, reader = self.receive()
            if got != wanted:
                raise ValueError(f"correlation id {got} instead of {wanted}")
            return self.decode(api, version, reader)
        return answer

    def call(self, api, version, **fields):
        return self.begin(api, version, **fields)()
