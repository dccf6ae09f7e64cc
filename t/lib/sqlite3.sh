# For tests that make odd SQLite files. Since 3.42 the shell refuses to edit sqlite_schema and shadow tables without this option.
# shellcheck shell=sh
if sqlite3 -unsafe-testing :memory: 'SELECT 1' >/dev/null 2>&1; then
	sqlite3() { command sqlite3 -unsafe-testing "$@"; }
fi
