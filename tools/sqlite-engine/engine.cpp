// The library proper, which the preloaded one loads when a program opens an adopted file: one function, see sqlite/calls.hpp.
#include "pg/routine/library.hpp"
#include "sql/row/guest.hpp"
#include "sqlite/call.hpp"

extern "C" __attribute__((visibility("default"))) const ddb::sqlite::Calls* ddb_sqlite_attach(const ddb::sqlite::Calls* own) {
  ddb::sql::is_guest = true;
  ddb::pg::share_functions();
  return ddb::sqlite::attach(*own);
}
