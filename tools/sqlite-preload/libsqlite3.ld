/* A linker script, installed as libsqlite3.so. ddb's library comes first, so that its functions replace SQLite's. */
INPUT(libddb-sqlite.so.0 libsqlite3.so.0)
