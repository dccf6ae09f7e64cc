#include "pg/session/key_forms.hpp"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <functional>

#include "codec/archive.hpp"
#include "pg/define/refusals.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/session/sql_connection.hpp"
#include "pg/type/canonical_text.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/types.hpp"
#include "sql/schema/foreign_key.hpp"

namespace ddb::pg {

using define::must;

namespace {

const Bytes formed_prefix = "pg/formed/";  // and a table's id: the ids of the columns whose values are in their form
constexpr size_t values_at_once = 4000;    // in one statement; fewer where the cluster is slow
constexpr size_t values_at_once_min = 60;
constexpr int64_t quiet_microseconds = 1'000'000;  // then the client is told why it waits
const std::string forming = "row/forms";           // the lock of the session that converts

using Columns = std::map<uint64_t, std::set<uint32_t>>;  // by table

bool varies(const sql::Table& table, const sql::Column& column) {
  return has_canonical_text(declared_type(declaration_of(table, column)).oid);
}

/// Those that indexes and keys have, and whoever refers to them.
Columns keyed_columns(const sql::Schema& schema) {
  Columns out;
  const auto add = [&](const sql::Table& table, const std::vector<sql::KeyColumn>& parts) {
    for (const sql::KeyColumn& part : parts)
      if (const sql::Column* const column = table.column(part.column); column != nullptr && varies(table, *column))
        out[table.id].insert(column->id);
  };
  for (const auto& [id, table] : schema.tables) {
    add(table, table.primary_key);
    for (const sql::Index& index : table.indexes) add(table, index.columns);
  }
  if (out.empty()) return out;
  for (const sql::ForeignKey& key : sql::foreign_keys(schema))
    for (const size_t position : key.child_columns)
      if (key.parent != nullptr && out.contains(key.parent->id) && varies(*key.child, key.child->columns[position]))
        out[key.child->id].insert(key.child->columns[position].id);
  return out;
}

struct KeyedColumns {
  explicit KeyedColumns(const sql::Schema& schema) : all{keyed_columns(schema)} {}
  const Columns all;
  mutable std::atomic<bool> are_formed = false;  // the metadata say so of all
};

/// A gateway of the first release may go on to store what its clients write.
bool is_first_release_there(env::Meta& meta) {
  const size_t gateways = must(meta.range("gateway/", "gateway0")).entries.size();
  return gateways > must(meta.range("knows/", "knows0")).entries.size();
}

/// The same may be done again, by a smaller statement: a value that is in its form stays.
bool is_worth_another_try(const Error& error) {
  return error.code == Code::unknown_outcome || error.code == Code::unavailable || error.code == Code::try_again ||
         error.code == Code::conflict;
}

/// What happens to a row that would violate a UNIQUE after the conversion.
enum class Equal : uint8_t { stays, refused };

/// Converts a column's values to their form, in batches. `went_on` is called after each.
void form_column(sql::Session& session, const sql::Table& table, const sql::Column& column, Equal equal,
                 const std::function<void()>& went_on = {}) {
  const uint32_t type = declared_type(declaration_of(table, column)).oid;
  const std::string called = sql::quote_name(column.name), from = sql::quote_name(table.name);
  const std::string formed = "pg_formed(" + called + ", " + std::to_string(type) + ")";
  // Compared as bytes, because a collation may treat two spellings as equal.
  const std::string change = (equal == Equal::stays ? "UPDATE OR IGNORE " : "UPDATE ") + from + " SET " + called + " = " +
                             formed + " WHERE " + called + " BETWEEN ?1 AND ?2 AND typeof(" + called + ") = 'text' AND CAST(" +
                             formed + " AS BLOB) <> CAST(" + called + " AS BLOB)";
  std::vector<sql::Parameter> last;
  size_t at_once = values_at_once;
  const auto query = [&](std::string_view condition) {
    std::string text = "SELECT DISTINCT " + called;
    text.append(" FROM ").append(from).append(" WHERE ").append(called).append(condition);
    return text.append(" ORDER BY 1 LIMIT ").append(std::to_string(at_once));
  };
  for (;;) {
    const std::vector<sql::Parameter> before = last;
    FirstColumn found;
    must(session.execute(query(last.empty() ? " IS NOT NULL" : " > ?1"), last, found));
    const auto& rows = found.values;
    if (rows.empty()) return;
    last = {{.name = {}, .value = rows.back()}};
    const bool is_formed = type != oid::interval && std::ranges::all_of(rows, [&](const codec::Value& value) {
                             return in_canonical_form(codec::to_view(value), type) == value;
                           });
    const std::vector<sql::Parameter> bounds{{.name = {}, .value = rows.front()}, last.front()};
    const auto changed = is_formed ? sql::SqlResult<sql::StatementResult>{} : session.execute(change, bounds, found);
    if (went_on) went_on();
    if (changed) continue;
    if (!is_worth_another_try(changed.error().error) || at_once <= values_at_once_min) define::stop(changed.error());
    at_once /= 4;
    last = before;
  }
}

/// Removes columns whose values are in their form already.
void leave_out_formed(env::Meta& meta, Columns& wanted) {
  const auto known = must(meta.range(formed_prefix, "pg/formed0"));
  for (const env::MetaEntry& entry : known.entries) {
    const auto done = codec::decode<std::vector<uint32_t>>(entry.value);
    const auto table = wanted.find(std::strtoull(entry.key.c_str() + formed_prefix.size(), nullptr, 10));
    if (!done || table == wanted.end()) continue;
    for (const uint32_t column : *done) table->second.erase(column);
    if (table->second.empty()) wanted.erase(table);
  }
}

}  // namespace

/// A session for conversions, without rights, foreign keys and triggers.
std::unique_ptr<sql::Session> KeyForms::open_former() {
  sql::SessionOptions options;
  options.foreign_keys = false;  // both sides change
  options.table_text = with_typed_defaults;
  options.extend_for = [](sqlite3* db, std::string_view sql) { TableFunctions{db}.add_for(sql); };
  options.extend = [this](sqlite3* db) { return add_functions(db, &state_.environment); };
  auto session = must(state_.surroundings.open_session(std::move(options)));
  // What a row becomes depends on that row alone, and unique entries are looked at when they are written: so nothing that is read has to
  // be looked at once more.
  session->isolation(env::Isolation::snapshot);
  must(session->mind(false, false));
  return session;
}

void KeyForms::form_columns(const sql::Schema& schema, const sql::Table* one) {
  const auto session = open_former();
  for (const auto& [id, table] : schema.tables) {
    if (one != nullptr && id != one->id) continue;
    for (const sql::Column& column : table.columns)
      if (column.generated == sql::Generated::no && varies(table, column)) form_column(*session, table, column, Equal::refused);
  }
}

/// One session converts, and others wait, because an index only finds values in their form.
void KeyForms::form_keys() {
  auto schema = state_.surroundings.schema();
  if (schema == formed_) return;
  const auto keyed = schema->derived<KeyedColumns>();
  Columns wanted = keyed->are_formed ? Columns{} : keyed->all;
  env::Meta* const meta = state_.surroundings.locks.meta;
  if (meta == nullptr) form(*schema, wanted);
  else if (!wanted.empty()) leave_out_formed(*meta, wanted);
  if (wanted.empty()) keyed->are_formed = true;
  if (meta != nullptr && !wanted.empty()) {
    state_.locks.begin_statement();
    must(state_.locks.wait_for(forming, false));
    const auto formed = define::caught([&] { leave_out_formed(*meta, wanted), form(*schema, wanted); });
    (void)state_.locks.give_back(forming);
    must(formed);
  }
  formed_ = std::move(schema);
}

void KeyForms::form(const sql::Schema& schema, const std::map<uint64_t, std::set<uint32_t>>& wanted) {
  if (wanted.empty()) return;
  const auto session = open_former();
  env::Meta* const meta = state_.surroundings.locks.meta;
  const bool older = meta == nullptr || is_first_release_there(*meta);
  const int64_t begun = state_.surroundings.unix_microseconds();
  bool told = false;
  const auto went_on = [&] {
    if (told || state_.surroundings.unix_microseconds() - begun < quiet_microseconds) return;
    told = true;
    notices_.notice(Severity::notice, "00000",
                    "values that version 0.1.0 stored are being converted, once: statements wait for that");
    notices_.flush();
  };
  for (const auto& [id, columns] : wanted) {
    const sql::Table& table = schema.tables.at(id);
    for (const uint32_t column : columns) form_column(*session, table, *table.column(column), Equal::stays, went_on);
    if (older) continue;
    const auto keyed = schema.derived<KeyedColumns>();
    const std::vector<uint32_t> done(keyed->all.at(id).begin(), keyed->all.at(id).end());
    must(meta->txn({}, {{.key = formed_prefix + std::to_string(id), .value = codec::encode(done), .end = {}, .lease = {}}}));
  }
}

}  // namespace ddb::pg
