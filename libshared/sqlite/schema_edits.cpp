#include "sqlite/schema_edits.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "sql/bind/relation_names.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/legacy_alter.hpp"
#include "sql/schema/redefinition.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sqlite {

namespace {

struct ListedObject {
  std::string type, name, table, sql;
  int64_t page = 0;

  bool operator==(const ListedObject&) const = default;
};
using ListedObjects = std::map<int64_t, ListedObject>;  // by rowid

bool is_schema_table(std::string_view name) {
  return sql::same_name(name, "sqlite_schema") || sql::same_name(name, "sqlite_master");
}

bool is_switched_on(sqlite3* db, int option) {
  const ReentrancyGuard inside;
  int on = 0;
  ::sqlite3_db_config(db, option, -1, &on);
  return on != 0;
}

/// The rows of sqlite_schema in an ordinary table.
class SchemaCopy {
 public:
  Result<void> fill(const Answer& rows) {
    if (auto made = db_.run("CREATE TABLE edited(type TEXT, name TEXT, tbl_name TEXT, rootpage INT, sql TEXT)"); !made)
      return made;
    const auto insert = sql::Query::prepare(db_.get(), "INSERT INTO edited VALUES (?, ?, ?, ?, ?)");
    if (!insert) return std::unexpected(insert.error());
    std::vector<sql::ValueView> values(rows.columns().size());
    for (size_t row = 0; row < rows.rows(); ++row) {
      if (auto reached = rows.reach(row); !reached) return reached;
      for (size_t i = 0; i < values.size(); ++i) values[i] = codec::to_view(rows.at(row, i));
      if (auto inserted = insert->run(values); !inserted) return inserted;
    }
    return {};
  }

  /// Returns how many rows the statement has changed.
  Result<int64_t> edit(const sql::ParsedStatement& s, std::span<const sql::Parameter> arguments) {
    sql::Replacements changes{s};
    for (const sql::RelationName& one : sql::relation_names(s))
      if (is_schema_table(s.name(one.token))) changes.rename(one.token, "edited");
    const auto query = sql::Query::prepare(db_.get(), changes.text());
    if (!query) return std::unexpected(query.error());
    std::vector<sql::ValueView> values;
    for (const sql::Parameter& argument : arguments) values.push_back(codec::to_view(argument.value));
    if (auto ran = query->run(values); !ran) return std::unexpected(ran.error());
    return own.sqlite3_changes64(db_.get());
  }

  ListedObjects objects() const {
    ListedObjects all;
    const auto rows = sql::Query::prepare(db_.get(), "SELECT rowid, type, name, tbl_name, sql, rootpage FROM edited");
    while (rows && rows->step() == SQLITE_ROW)
      all[rows->integer(0)] = {rows->text(1), rows->text(2), rows->text(3), rows->text(4), rows->integer(5)};
    return all;
  }

 private:
  sql::PrivateDb db_;
};

/// Turns the difference between two lists of objects into definitions.
class SchemaEdit {
 public:
  SchemaEdit(const sql::Schema& schema, ListedObjects before, ListedObjects after, bool takes_unsealed_marks)
      : schema_{schema}, before_{std::move(before)}, after_{std::move(after)}, takes_unsealed_marks_{takes_unsealed_marks} {}

  Result<std::vector<std::string>> definitions() && {
    for (const auto& [rowid, was] : before_) {
      const auto is = after_.find(rowid);
      if (is != after_.end() && is->second == was) continue;
      if (auto planned = is == after_.end() ? remove(was) : change(was, is->second); !planned)
        return std::unexpected(planned.error());
    }
    for (const auto& [rowid, is] : after_)
      if (auto planned = before_.contains(rowid) ? Result<void>{} : add(is); !planned) return std::unexpected(planned.error());
    renew_triggers();
    return std::move(steps_);
  }

 private:
  static std::unexpected<Error> refuse(const ListedObject& object, const std::string& why) {
    return fail(Code::refused, "this edit of sqlite_schema is not possible in an adopted database: " + object.name + " " + why,
                "use CREATE, ALTER or DROP");
  }
  static std::string drop(const std::string& type, const std::string& name) {
    return "DROP " + type + " IF EXISTS main." + sql::quote_name(name);
  }

  /// The text has to create the object of its row, and nothing else.
  static Result<void> check_text(const ListedObject& object) {
    const sql::ParsedStatement s = sql::parse_statement(object.sql);
    const bool fits = sql::same_name(s.head.tag, "CREATE " + object.type) && !s.head.temporary && s.head.object.size() == 1 &&
                      sql::same_name(s.head.object.front(), object.name) && sql::is_blank(s.text.substr(s.tail));
    return fits ? Result<void>{} : refuse(object, "would not be what its text creates");
  }

  Result<void> remove(const ListedObject& was) {
    if (was.type == "table" && !sql::find_module_table(schema_, was.name)) return refuse(was, "would lose its rows");
    if (was.sql.empty()) return refuse(was, "belongs to a constraint");
    steps_.push_back(drop(was.type == "table" ? "view" : was.type, was.name));
    return {};
  }

  Result<void> change(const ListedObject& was, const ListedObject& is) {
    if (was.type != is.type || was.name != is.name || was.table != is.table || was.page != is.page)
      return refuse(was, "can only get another text");
    if (auto fits = check_text(is); !fits) return fits;
    if (was.type != "table") {
      const auto removed = remove(was);
      return removed ? add(is) : removed;
    }
    const sql::Table* const table = schema_.find_table(was.name);
    if (table == nullptr || table->text) return refuse(was, "is no ordinary table");
    const std::string screened = takes_unsealed_marks_ ? is.sql : sql::with_plain_comments(is.sql);
    const auto steps = sql::redefinition_steps(*table, sql::without_seals(screened), schema_);
    if (!steps) return std::unexpected(steps.error());
    for (const std::string& step : *steps) steps_.push_back(sql::with_seals(step));
    return {};
  }

  Result<void> add(const ListedObject& is) {
    if (auto fits = check_text(is); !fits) return fits;
    if (is.type == "view" || is.type == "trigger") hosts_.insert(sql::to_lower(is.table));
    if (is.type == "trigger") return {};
    const auto of_module = sql::parse_module_table(sql::parse_statement(is.sql));
    if (sql::parse_text_definition(is.sql))
      return fail(Code::refused, "a full-text table cannot be written into sqlite_schema: " + is.name,
                  "run the whole dump in one transaction, or use CREATE VIRTUAL TABLE");
    if (is.type == "table" && !of_module) return refuse(is, "would have no pages");
    steps_.push_back(of_module ? sql::with_seals(sql::stand_in(*of_module, {})) : is.sql);
    return {};
  }

  /// All triggers of a table or view are created again, because they run in the order of their creation.
  void renew_triggers() {
    const auto is_renewed = [&](const ListedObject& one) {
      return one.type == "trigger" && hosts_.contains(sql::to_lower(one.table));
    };
    for (const auto& [rowid, was] : before_)
      if (is_renewed(was)) steps_.push_back(drop(was.type, was.name));
    for (const auto& [rowid, is] : after_)
      if (is_renewed(is)) steps_.push_back(is.sql);
  }

  const sql::Schema& schema_;
  const ListedObjects before_, after_;
  const bool takes_unsealed_marks_;
  std::vector<std::string> steps_;
  std::set<std::string> hosts_;  // of triggers, in lower case
};

sql::SqlResult<sql::StatementResult> edit_schema_once(const Statement& statement) {
  const auto failed = [](const Error& error) { return std::unexpected(sql::to_sql_error(error)); };
  Connection& connection = statement.connection;
  Answer rows;
  if (auto read = connection.run("SELECT type, name, tbl_name, rootpage, sql FROM main.sqlite_schema", {}, rows); !read)
    return read;
  const auto schema = connection.schema();
  if (!schema) return failed(schema.error());
  SchemaCopy copy;
  if (const auto filled = copy.fill(rows); !filled) return failed(filled.error());
  ListedObjects before = copy.objects();
  const auto changes = copy.edit(sql::parse_statement(statement.sql), statement.arguments);
  if (!changes) return failed(changes.error());
  Answer unsealed;
  if (auto read = connection.run("PRAGMA unsealed_marks", {}, unsealed); !read) return read;
  const auto steps =
      SchemaEdit{**schema, std::move(before), copy.objects(), std::get<int64_t>(unsealed.at(0, 0)) != 0}.definitions();
  if (!steps) return failed(steps.error());
  for (const std::string& step : *steps)
    if (auto ran = connection.run(step, {}, rows); !ran) return ran;
  return sql::StatementResult{.kind = statement.about.kind, .tag = "", .changes = *changes};
}

}  // namespace

bool edits_schema(const sql::ParsedStatement& statement) {
  const sql::DmlHead& dml = statement.head.dml;
  return changes_rows(statement.head.kind) && is_schema_table(dml.table) && (dml.schema.empty() || is_main(dml.schema.c_str()));
}

bool is_defensive(const Connection& connection) { return is_switched_on(connection.outer(), SQLITE_DBCONFIG_DEFENSIVE); }

bool may_edit_schema(const Connection& connection) {
  return is_switched_on(connection.outer(), SQLITE_DBCONFIG_WRITABLE_SCHEMA) && !is_defensive(connection);
}

sql::SqlResult<sql::StatementResult> run_schema_edit(const Statement& statement, Answer&) {
  Connection& connection = statement.connection;
  auto result = connection.run_as_one(true, [&] { return edit_schema_once(statement); });
  connection.mirror().forget();
  if (result) connection.counts.count_attached(result->changes, result->changes);
  return result;
}

sql::SqlResult<sql::StatementResult> run_alter_table(const Statement& statement, Answer& answer) {
  Connection& connection = statement.connection;
  if (!is_switched_on(connection.outer(), SQLITE_DBCONFIG_LEGACY_ALTER_TABLE)) return connection.run(statement.sql, {}, answer);
  Answer keys;
  if (auto read = connection.run("PRAGMA foreign_keys", {}, keys); !read) return read;
  const sql::ParsedStatement s = sql::parse_statement(statement.sql);
  const std::string marked = sql::with_seals(sql::LegacyAlter::marked("", std::get<int64_t>(keys.at(0, 0)) != 0))
                                 .append(s.text.substr(s.tokens.front().end()));
  const auto for_temporary_tables = [&](int on) {
    (void)connection.with_inner(
        [&](sqlite3* inner) { ::sqlite3_db_config(inner, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, on, nullptr); });
  };
  for_temporary_tables(1);
  auto result = connection.run(marked, {}, answer);
  for_temporary_tables(0);
  return result;
}

}  // namespace ddb::sqlite
