"""gzip members (RFC 1951 and 1952), built bit by bit around one record."""
import struct
import zlib

import kafka_wire as wire

GZIP = 1  # in a batch's attributes
VALUE = b"v" * 1000
RECORD = wire.record(0, None, VALUE)
END, LONGEST_MATCH = 256, 285
THREE_ZEROS = 17  # among the lengths of a code


def number(value, bit_count):
    return f"{value:0{bit_count}b}"[::-1]


def complete(symbol_count):
    """The lengths of a complete Huffman code."""
    longest = (symbol_count - 1).bit_length()
    return [longest - (symbol < 2**longest - symbol_count) for symbol in range(symbol_count)]


def words_of(lengths):
    words, used = {}, 0
    for length, symbol in sorted((length, symbol) for symbol, length in enumerate(lengths)):
        words[symbol] = f"{used:015b}"[:length]
        used += 1 << 15 - length
    return words


def record_bits(words, distance_word, match=LONGEST_MATCH):
    """One match stands for the value's last 258 bytes."""
    return "".join([*map(words.get, RECORD[:-259]), words[match], distance_word, words[RECORD[-1]], words[END]])


def codes(literal_count=286, distances=(1, 1), is_last=True):
    """The head of a block with its own codes."""
    words = words_of(complete(19))
    bits = number(is_last, 1) + number(2, 2) + number(literal_count - 257, 5) + number(len(distances) - 1, 5) + "1111"
    for symbol in 16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15:
        bits += number(len(words[symbol]), 3)
    words[THREE_ZEROS] += "000"
    return bits + "".join(map(words.get, [*complete(literal_count), *distances]))


def block(literal_count=286, distances=(1, 1), distance_word="0"):
    return codes(literal_count, distances) + record_bits(words_of(complete(literal_count)), distance_word)


def member(bits, header_crc=b""):
    header = b"\x1f\x8b\x08" + bytes([2 if header_crc else 0]) + bytes(6) + header_crc
    stream = int(bits[::-1], 2).to_bytes((len(bits) + 7) // 8, "little")
    return header + stream + struct.pack("<II", zlib.crc32(RECORD), len(RECORD))


def read_only_by_libdeflate():
    """libdeflate 1.14 finds RECORD in each of these members, and zlib refuses each."""
    fixed = words_of([8] * 144 + [9] * 112 + [7] * 24 + [8] * 8)
    empty_block = codes(is_last=False) + words_of(complete(286))[END]
    return {
        "a wrong CRC of the header": member(block(), header_crc=b"no"),
        "a reserved symbol of the fixed code": member("110" + record_bits(fixed, "00000", match=286)),
        "too many literal symbols": member(block(literal_count=287)),
        "too many distance symbols": member(block(distances=(1, 1, *[0] * 29))),
        "a distance without a code": member(block(distances=(0,))),
        "the unused word of a code": member(block(distances=(1,), distance_word="1")),
        "lengths beyond the last symbol": member(block(distances=(1, 1, THREE_ZEROS))),
        "damage in the second block": member(empty_block + block(literal_count=287)),
    }
