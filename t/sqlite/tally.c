// A module for modules.py. Its table has one row: the sum of all that was inserted, which it holds back until xSync, and keeps in tally_log.
#include <setjmp.h>
#include <sqlite3.h>
#include <stdlib.h>

typedef struct {
  sqlite3_vtab base;
  sqlite3* db;
  int pending;
} Table;
typedef struct {
  sqlite3_vtab_cursor base;
  int sum, done;
} Cursor;

static int connect(sqlite3* db, void* app, int count, const char* const* words, sqlite3_vtab** table, char** error) {
  *table = calloc(1, sizeof(Table));
  ((Table*)*table)->db = db;
  return sqlite3_declare_vtab(db, "CREATE TABLE x(n)");
}
static int create(sqlite3* db, void* app, int count, const char* const* words, sqlite3_vtab** table, char** error) {
  const int code = sqlite3_exec(db, "CREATE TABLE tally_log (n)", 0, 0, 0);
  return code != SQLITE_OK ? code : connect(db, app, count, words, table, error);
}
static int disconnect(sqlite3_vtab* table) { return free(table), SQLITE_OK; }
static jmp_buf* way_out;
static int plan(sqlite3_vtab* table, sqlite3_index_info* info) { return SQLITE_OK; }

static int open_cursor(sqlite3_vtab* table, sqlite3_vtab_cursor** cursor) { return *cursor = calloc(1, sizeof(Cursor)), SQLITE_OK; }
static int close_cursor(sqlite3_vtab_cursor* cursor) { return free(cursor), SQLITE_OK; }
static int add(void* cursor, int count, char** values, char** names) { return ((Cursor*)cursor)->sum += atoi(values[0]), 0; }
static int filter(sqlite3_vtab_cursor* cursor, int number, const char* text, int count, sqlite3_value** values) {
  if (way_out != 0) longjmp(*way_out, 1);
  return sqlite3_exec(((Table*)cursor->pVtab)->db, "SELECT n FROM tally_log", add, cursor, 0);
}
static int next(sqlite3_vtab_cursor* cursor) { return ((Cursor*)cursor)->done = 1, SQLITE_OK; }
static int eof(sqlite3_vtab_cursor* cursor) { return ((Cursor*)cursor)->done; }
static int column(sqlite3_vtab_cursor* cursor, sqlite3_context* context, int number) {
  return sqlite3_result_int(context, ((Cursor*)cursor)->sum), SQLITE_OK;
}
static int rowid(sqlite3_vtab_cursor* cursor, sqlite3_int64* id) { return *id = 1, SQLITE_OK; }

static int update(sqlite3_vtab* table, int count, sqlite3_value** values, sqlite3_int64* id) {
  return ((Table*)table)->pending += sqlite3_value_int(values[2]), SQLITE_OK;
}
static int reset(sqlite3_vtab* table) { return ((Table*)table)->pending = 0, SQLITE_OK; }
static int sync(sqlite3_vtab* table) {
  char sql[64];
  sqlite3_snprintf(sizeof sql, sql, "INSERT INTO tally_log VALUES (%d)", ((Table*)table)->pending);
  return sqlite3_exec(((Table*)table)->db, sql, 0, 0, 0);
}

const sqlite3_module tally_module = {1,    create, connect, plan,  disconnect, disconnect, open_cursor, close_cursor, filter,
                                     next, eof,    column,  rowid, update,     reset,      sync,        reset,        reset};

int sqlite3_tally_init(sqlite3* db, char** error, const void* api) { return sqlite3_create_module(db, "tally", &tally_module, 0); }

// Leaves the query as Perl's die does, and then runs the change.
int jump_and_run(sqlite3* db, const char* query, const char* change) {
  static jmp_buf here;
  way_out = &here;
  if (setjmp(here) == 0) sqlite3_exec(db, query, 0, 0, 0);
  return sqlite3_exec(db, change, 0, 0, 0);
}
