// Adds a row to the database in argv[1], and prints the number of its rows.
#include <sqlite3.h>
#include <stdio.h>

static int print(void* unused, int count, char** values, char** names) { return puts(values[0]) < 0; }

int main(int argc, char** argv) {
  sqlite3* db = NULL;
  if (argc != 2 || sqlite3_open(argv[1], &db) != SQLITE_OK ||
      sqlite3_exec(db, "INSERT INTO visit (name) VALUES ('c'); SELECT count(*) FROM visit", print, NULL, NULL) != SQLITE_OK) {
    fprintf(stderr, "%s\n", sqlite3_errmsg(db));
    return 1;
  }
  return sqlite3_close(db);
}
