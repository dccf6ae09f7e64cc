// Backups, and databases as bytes: SQLite copies between its own databases, of which one is a copy of the adopted one's.
#include "sqlite/call.hpp"
#include "sqlite/copy.hpp"

namespace ddb::sqlite::call {

namespace {

/// A backup into an adopted database: it goes there from `copy` at the end.
struct Arrival {
  Connection& to;
  OwnDatabase copy;
};

/// Never destroyed.
Handles<sqlite3_backup, Arrival>& arrivals() {
  static auto* const all = new Handles<sqlite3_backup, Arrival>;
  return *all;
}

Trouble unknown(const char* name) { return {SQLITE_ERROR, std::string{"unknown database "} + name}; }

int tell(Connection& connection, const Error& error) { return set_error(connection.outer(), trouble_of(error)); }

}  // namespace

sqlite3_backup* sqlite3_backup_init(sqlite3* to, const char* to_name, sqlite3* from, const char* from_name) {
  resolve_attachment(to, to_name);
  resolve_attachment(from, from_name);
  auto* const target = Connection::find(to);
  auto* const source = Connection::find(from);
  if (target == nullptr && source == nullptr) return own.sqlite3_backup_init(to, to_name, from, from_name);
  const ReentrancyGuard inside;
  const auto no = [&](const Trouble& trouble) -> sqlite3_backup* {
    if (target == nullptr) add_raise(to);
    set_error(to, trouble);
    return nullptr;
  };
  if (target != nullptr && target == source) return no({SQLITE_ERROR, "source and destination must be distinct"});
  if (target != nullptr && !is_main(to_name)) return no(unknown(to_name));
  if (target != nullptr && target->in_transaction()) return no({SQLITE_ERROR, "destination database is in use"});
  // SQLite keeps a closed database for as long as a backup of it is under way.
  const bool whole = source != nullptr && is_main(from_name),
             temporary = source != nullptr && ::sqlite3_stricmp(from_name, "temp") == 0;
  OwnDatabase copy = whole || temporary ? memory() : nullptr;  // or else it is attached, and SQLite's
  if (copy) {
    const auto copied = whole ? copy_out(*source, copy.get()) : Result<void>{};
    if (!copied) return no(trouble_of(copied.error()));
    from = copy.get();
    from_name = "main";
  }
  if (target == nullptr) return own.sqlite3_backup_init(to, to_name, from, from_name);
  auto arrival = std::make_unique<Arrival>(Arrival{*target, memory(target->settings.read_only)});
  sqlite3_backup* const backup = own.sqlite3_backup_init(arrival->copy.get(), "main", from, from_name);
  if (backup == nullptr) return no({SQLITE_ERROR, sqlite3_errmsg(arrival->copy.get())});
  arrivals().add(backup, arrival.release());
  return backup;
}

/// SQLite lets go of the copy here, and only then can it be read.
int sqlite3_backup_finish(sqlite3_backup* backup) {
  const std::unique_ptr<Arrival> arrival{arrivals().find(backup)};
  if (!arrival) return own.sqlite3_backup_finish(backup);
  arrivals().remove(backup);
  const bool whole = ::sqlite3_backup_remaining(backup) == 0 && ::sqlite3_backup_pagecount(backup) > 0;
  const int code = own.sqlite3_backup_finish(backup);
  if (code != SQLITE_OK) return set_error(arrival->to.outer(), trouble_at(arrival->copy.get()));
  if (!whole) return code;
  const auto copied = copy_in(arrival->copy.get(), arrival->to);
  return copied ? SQLITE_OK : tell(arrival->to, copied.error());
}

unsigned char* sqlite3_serialize(sqlite3* db, const char* schema, sqlite3_int64* bytes, unsigned flags) {
  resolve_attachment(db, schema);
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_serialize(db, schema, bytes, flags);
  const ReentrancyGuard inside;
  if (is_attached(schema)) return own.sqlite3_serialize(db, schema, bytes, flags);
  if (bytes != nullptr) *bytes = -1;
  if (!is_main(schema) || (flags & SQLITE_SERIALIZE_NOCOPY) != 0)
    return nullptr;  // there is no such database, or nothing but a copy
  const OwnDatabase copy = memory();
  if (const auto copied = copy_out(*connection, copy.get()); !copied) return tell(*connection, copied.error()), nullptr;
  return own.sqlite3_serialize(copy.get(), "main", bytes, 0);
}

int sqlite3_deserialize(sqlite3* db, const char* schema, unsigned char* data, sqlite3_int64 bytes, sqlite3_int64 room,
                        unsigned flags) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_deserialize(db, schema, data, bytes, room, flags);
  const OwnDatabase copy = memory();
  int code = own.sqlite3_deserialize(copy.get(), "main", data, bytes, room, flags);
  if (!is_main(schema)) return set_error(db, unknown(schema));
  if (code == SQLITE_OK) code = own.sqlite3_exec(copy.get(), "SELECT count(*) FROM sqlite_schema", nullptr, nullptr, nullptr);
  if (code != SQLITE_OK) return set_error(db, {code, sqlite3_errmsg(copy.get())});
  const auto copied = copy_in(copy.get(), *connection);
  return copied ? SQLITE_OK : tell(*connection, copied.error());
}

}  // namespace ddb::sqlite::call
