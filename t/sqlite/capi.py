"""The part of SQLite's C interface that Python's module does not offer."""

import ctypes as c

c.CDLL("libsqlite3.so.0", c.RTLD_GLOBAL)
lib = c.CDLL(None)  # finds the preloaded library first, as the linker does for a C program
P, I, L, S = c.c_void_p, c.c_int, c.c_int64, c.c_char_p

ROW_CALLBACK = c.CFUNCTYPE(I, P, I, c.POINTER(S), c.POINTER(S))
UPDATE_HOOK = c.CFUNCTYPE(None, P, I, S, S, L)
PREUPDATE_HOOK = c.CFUNCTYPE(None, P, P, I, S, S, L, L)
COMMIT_HOOK = c.CFUNCTYPE(I, P)
ROLLBACK_HOOK = c.CFUNCTYPE(None, P)
BUSY_HANDLER = c.CFUNCTYPE(I, P, I)
PROGRESS_HANDLER = c.CFUNCTYPE(I, P)
FUNCTION = c.CFUNCTYPE(None, P, I, P)

lib.sqlite3_value_text.restype = S
lib.sqlite3_context_db_handle.restype = P


class Database:
    def __init__(self, path, flags=0x46):  # to read, write and create, by URIs
        self.handle = P()
        self.callbacks = []  # Python must not free what SQLite still calls
        assert lib.sqlite3_open_v2(path.encode(), c.byref(self.handle), flags, None) == 0

    def call(self, name, *arguments):
        self.callbacks.append(arguments)
        return getattr(lib, "sqlite3_" + name)(self.handle, *arguments)

    def execute(self, sql):
        """Returns SQLite's code, and the rows as texts."""
        rows = []

        def take(_, count, values, names):
            rows.append([values[i] for i in range(count)])
            return 0

        return self.call("exec", sql.encode(), ROW_CALLBACK(take), None, None), rows

    def prepare(self, sql):
        statement = P()
        assert self.call("prepare_v2", sql.encode(), -1, c.byref(statement), None) == 0
        return statement

    def preupdate_values(self, which):
        values = []
        for column in range(self.call("preupdate_count")):
            value = P()
            if self.call("preupdate_" + which, column, c.byref(value)) == 0:
                values.append(lib.sqlite3_value_text(value))
        return values
