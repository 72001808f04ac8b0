"""A store whose log is replaced by other files after every 200 writes. $WAY is one of:

- tables: the log becomes a table, which a manifest lists. Four tables are merged into one.
- tables-hasty: a merge deletes its inputs, and leaves the manifest unsynced.
- pages: the whole state is overwritten in place, after a copy of it is synced.
- pages-hasty: that copy is never synced.
"""

import json
import os
import threading
import zlib
from itertools import count
from pathlib import Path

from small_http import serve

layout, _, flaw = os.environ["WAY"].partition("-")
os.chdir(os.environ["DATA"])
PAGE_BYTES = 1 << 20


def line(value):
    text = json.dumps(value)
    return f"\n{zlib.crc32(text.encode())} {text}\n".encode()


def read(name):
    """Returns the whole lines of a file."""
    lines = Path(name).read_bytes().split(b"\n") if os.path.exists(name) else []
    parts = [text.partition(b" ") for text in lines]
    return [json.loads(text) for check, _, text in parts if text and check == b"%d" % zlib.crc32(text)]


def write(name, content, mode, syncs=True):
    with open(name, mode, buffering=0) as file:
        file.write(content)
        if syncs:
            os.fdatasync(file)


def list_tables(names, syncs=True):
    tables[:] = names
    write("manifest", line(tables), "ab", syncs)
    for path in Path().glob("*.table"):
        if path.name not in tables:
            path.unlink()


def add_table(rows):
    name = f"{next(numbers)}.table"
    write(name, line(rows), "wb")
    return name


def compact():
    if layout == "tables":
        list_tables([*tables, add_table(dict(read("log")))])
    else:
        page = line(data).ljust(PAGE_BYTES)
        write("copy", page, "r+b", syncs=not flaw)
        write("page", page, "r+b")
    write("log", b"", "wb")
    if len(tables) >= 4:
        list_tables([add_table(data)], syncs=not flaw)


data = {}
tables = (read("manifest") or [[]])[-1]
numbers = count(1 + max((int(path.stem) for path in Path().glob("*.table")), default=0))
if layout == "tables":
    list_tables(list(tables))
elif not os.path.exists("page"):
    for name in ("copy", "page"):
        write(name, line({}).ljust(PAGE_BYTES), "wb")
elif not read("page"):
    write("page", Path("copy").read_bytes(), "r+b")
for name in [*tables, "page"]:
    for rows in read(name):
        data.update(rows)
data.update(read("log"))
lock = threading.Lock()
writes = count(1)


def handle(key, value, _):
    with lock:
        if value is not None:
            write("log", line([key, value]), "ab")
            data[key] = value
            if next(writes) % 200 == 0:
                compact()
        return (200, data[key]) if key in data else (404, "")


serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
