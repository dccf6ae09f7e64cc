#include "sql/row/program_collations.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <mutex>
#include <set>

#include "sql/parse/head.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

struct DeclaredCollations {
  std::mutex mutex;
  std::set<std::string> names;  // in lower case
};

DeclaredCollations& declared_collations() {
  static auto* const all = new DeclaredCollations;  // never destroyed: programs run statements while they end
  return *all;
}

bool has_busy_statement(sqlite3* db) {
  for (sqlite3_stmt* one = sqlite3_next_stmt(db, nullptr); one != nullptr; one = sqlite3_next_stmt(db, one))
    if (sqlite3_stmt_busy(one) != 0) return true;
  return false;
}

}  // namespace

void declare_collation(std::string_view name) {
  const std::lock_guard lock{declared_collations().mutex};
  declared_collations().names.insert(to_lower(name));
}

bool is_declared_collation(std::string_view name) {
  const std::lock_guard lock{declared_collations().mutex};
  return declared_collations().names.contains(to_lower(name));
}

std::string program_collation(const Table& table, const Column& column) {
  return descriptor_of(table).column(column.name).collation;
}

std::vector<std::string> program_collations(const Table& table) {
  std::vector<std::string> names;
  for (const Column& column : table.columns)
    if (column.collation == Collation::of_program) names.push_back(to_lower(program_collation(table, column)));
  return names;
}

CollationStandIns::~CollationStandIns() {
  for (const std::string& name : names_) sqlite3_create_collation(db_, name.c_str(), SQLITE_UTF8, nullptr, nullptr);
}

bool CollationStandIns::add_missed(const std::function<bool(std::string_view)>& is_allowed) {
  const Error error = sqlite_error(db_);
  if (error.cause != Cause::no_such_collation || error.about().is_indirect || has_busy_statement(db_)) return false;
  const std::string& name = error.about().name;
  if (std::ranges::count(names_, name) > 0 || (is_allowed && !is_allowed(name))) return false;
  names_.push_back(name);
  const auto compare = [](void*, int, const void*, int, const void*) { return 0; };
  return sqlite3_create_collation(db_, name.c_str(), SQLITE_UTF8, nullptr, compare) == SQLITE_OK;
}

bool CollationStandIns::add_missed_by(std::string_view statement) {
  return add_missed([&](std::string_view) {
    const Head head = parse_statement(statement).head;
    return head.tag == "CREATE TABLE" && !head.temporary && head.create_as.select.empty();
  });
}

int declare_virtual_table(sqlite3* db, const std::string& create) {
  for (CollationStandIns stand_ins{db};;) {
    const int code = sqlite3_declare_vtab(db, create.c_str());
    if (code == SQLITE_OK || !stand_ins.add_missed()) return code;
  }
}

}  // namespace ddb::sql
