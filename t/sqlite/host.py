"""Opening an adopted file changes nothing in a process but what ddb-sqlite(1) lists under "The process".

usage: host.py ADOPTED_FILE
"""

import ctypes as c
import locale
import os
import re
import sqlite3
import sys
import unittest
from pathlib import Path

from capi import I, P, S, lib


class Vfs(c.Structure):
    _fields_ = [("version", I), ("file_bytes", I), ("path_max", I), ("next", P), ("name", S)]


def file_systems():
    lib.sqlite3_vfs_find.restype = P
    address = lib.sqlite3_vfs_find(None)
    while address:
        yield Vfs.from_address(address).name
        address = Vfs.from_address(address).next


def status(field, thread=os.getpid()):
    return re.search(field + r":\s*(.*)", Path(f"/proc/self/task/{thread}/status").read_text())[1]


def signals(field, thread=os.getpid()):
    """Without 32 and 33, which the C library takes for threads."""
    return int(status(field, thread), 16) & ~(3 << 31)


def environment():
    entries = c.POINTER(S).in_dll(lib, "environ")
    return entries[: next(i for i in range(1 << 20) if entries[i] is None)]


def inherited_descriptors():
    return {fd for fd in os.listdir("/proc/self/fd") if os.path.exists(f"/proc/self/fd/{fd}") and os.get_inheritable(int(fd))}


def settings():
    return {
        "VFS": list(file_systems()),
        "heap limits": [lib.sqlite3_soft_heap_limit64(c.c_int64(-1)), lib.sqlite3_hard_heap_limit64(c.c_int64(-1))],
        "functions": sqlite3.connect(":memory:").execute("PRAGMA function_list").fetchall(),
        "signals": [signals(field) for field in ("SigBlk", "SigIgn", "SigCgt")],
        "process": [status("Umask"), status("Name"), os.getcwd(), os.nice(0), Path("/proc/self/limits").read_text()],
        "locale": locale.setlocale(locale.LC_ALL),
        "environment": environment(),
        "descriptors": inherited_descriptors(),
        "symbols": [hasattr(c.CDLL(None), name) for name in ("SSL_new", "jump_fcontext", "pg_query_parse")],
    }


def libraries():
    return set(re.findall(r"/([^/\n]*)\.so", Path("/proc/self/maps").read_text()))


class Host(unittest.TestCase):
    def test_what_changes(self):
        log = []
        hear = c.CFUNCTYPE(None, P, I, S)(lambda _, code, text: log.append(code))
        lib.sqlite3_shutdown()
        self.assertEqual(lib.sqlite3_config(16, hear, None), 0)  # SQLITE_CONFIG_LOG
        self.addCleanup(lambda: (lib.sqlite3_shutdown(), lib.sqlite3_config(16, None, None), hear))
        getattr(c.CDLL("libstdc++.so.6"), "__cxa_get_globals")()  # from now on its thread-local storage cannot become static
        before, loaded = settings(), libraries()

        db = sqlite3.connect(sys.argv[1])
        db.executescript("CREATE TABLE host (a); INSERT INTO host VALUES (1)")
        db.execute("SELECT randomblob(9000) FROM host, generate_series(1, 1000) ORDER BY 1").fetchall()  # in a temporary file
        self.assertEqual(settings(), before)
        self.assertNotIn(sqlite3.SQLITE_MISUSE, log)
        (thread,) = set(os.listdir("/proc/self/task")) - {str(os.getpid())}
        self.assertEqual((status("Name", thread), signals("SigBlk", thread) & 0xFF), ("ddb-sqlite", 0xFF))
        if os.path.exists("/etc/debian_version"):
            self.assertEqual(
                libraries() - loaded - {"libprotobuf-c", "libxxhash"}, {"ddb-sqlite-engine", "libisal", "libpg_query"}
            )
        db.close()


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
