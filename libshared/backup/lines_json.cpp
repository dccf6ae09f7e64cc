// A feed as JSON, an object a line.
#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <variant>

#include "backup/lines.hpp"
#include "backup/times.hpp"
#include "base/overloaded.hpp"
#include "cli/literal.hpp"
#include "cli/text.hpp"
#include "codec/json.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/mark_seals.hpp"

namespace ddb::backup {

namespace {

std::string json_text(std::string_view text) { return codec::json_string(cli::valid_utf8(text)); }

void append_member(std::string& object, std::string_view name, const sql::ValueView& value,
                   const std::optional<std::string>& typed = {}) {
  object += object.empty() ? "" : ",";
  object += json_text(name) + ':';
  object += typed ? *typed
                  : std::visit(Overloaded{[](std::monostate) { return std::string{"null"}; },
                                          [](int64_t number) { return std::to_string(number); },
                                          [](double number) { return cli::real_exact(number); },
                                          [](std::string_view text) { return json_text(text); },
                                          [](codec::BlobView blob) { return "\"\\\\x" + to_hex(blob.bytes) + '"'; }},
                               value);
}

void append_column(std::string& object, const sql::Column& column, const sql::Value& value, const TypedJson& typed) {
  const sql::ValueView view = codec::to_view(value);
  append_member(object, column.name, view, typed ? typed(column, view) : std::nullopt);
}

std::string json_row(const sql::Table& table, const sql::Row& row, const TypedJson& typed) {
  std::string members;
  for (size_t i = 0; i < table.columns.size(); ++i) append_column(members, table.columns[i], row.values[i], typed);
  return '{' + members + '}';
}

/// The primary key; with the rowid where there is none, or a NULL in it.
std::string json_key(const sql::Table& table, const sql::Row& row, const TypedJson& typed) {
  std::string members;
  bool is_unique = !table.primary_key.empty();
  for (const sql::KeyColumn& column : table.primary_key) {
    const size_t at = table.position(column.column);
    append_column(members, table.columns[at], row.values[at], typed);
    is_unique = is_unique && !codec::is_null(row.values[at]);
  }
  if (!is_unique) append_member(members, sql::rowid_name(table), row.rowid);
  return '{' + members + '}';
}

/// Timestamps are strings: as numbers they have more digits than most readers of JSON keep.
std::string json_head(std::string_view op, Timestamp position, Timestamp time) {
  return fmt::format(R"({{"op":"{}","ts":"{}","time":"{}")", op, position.value, shown(time));
}

std::string json_definition(const sql::Table& table) {
  std::string columns;
  for (const sql::Column& column : table.columns)
    columns += fmt::format(R"({}{{"name":{},"type":{}}})", columns.empty() ? "" : ",", json_text(column.name),
                           json_text(std::string{sql::without_affinity_suffix(column.type)}));
  return fmt::format(R"("table":{},"columns":[{}],"sql":{})", json_text(table.name), columns,
                     json_text(sql::with_seals(table.sql)));
}

/// Whether rows older than the column have what its DEFAULT says now. A column that is computed has other values in each.
bool has_default_in_old_rows(const sql::Column& column) {
  if (column.generated != sql::Generated::no) return false;
  if (column.default_sql.empty()) return codec::is_null(sql::missing_value(column));
  const sql::PrivateDb db;
  auto same = sql::Query::prepare(
      db.get(), fmt::format("SELECT CAST({} AS TEXT) IS CAST(?1 AS TEXT)", sql::default_expression(column.default_sql)));
  if (!same) return false;
  const sql::Value value = sql::missing_value(column);
  same->bind(1, codec::to_view(value));
  return same->step() == SQLITE_ROW && same->text(0) == "1";
}

/// Whether an `alter` line tells all: consumers know columns by their names.
bool alter_suffices(const sql::Table& was, const sql::Table& is) {
  return std::ranges::all_of(is.columns, [&](const sql::Column& column) {
    const sql::Column* const before = was.column(column.id);
    if (before != nullptr) return before->name == column.name;
    return was.find_column(column.name) == nullptr && has_default_in_old_rows(column);
  });
}

class JsonLines final : public Lines {
 public:
  explicit JsonLines(TypedJson typed) : typed_{std::move(typed)} {}

  bool keeps_rows(const sql::Table& was, const sql::Table& is) const override {
    const auto key_names = [](const sql::Table& table) {
      std::vector<std::string> names;
      for (const sql::KeyColumn& column : table.primary_key) names.push_back(table.column(column.column)->name);
      return names;
    };
    return was.name == is.name && was.rows == is.rows && key_names(was) == key_names(is) && alter_suffices(was, is);
  }
  bool tells_history() const override { return true; }
  Result<void> check(const sql::Table&) const override { return {}; }

  std::string begin(const Followed& before, const Followed& after) override {
    std::string text;
    for (const sql::Table& table : after.tables) {
      const sql::Table* const was = before.find(table.id);
      if (was != nullptr && was->sql != table.sql && keeps_rows(*was, table))
        text += R"({"op":"alter",)" + json_definition(table) + "}\n";
    }
    return text;
  }

  std::string change(const RowChange& change) override {
    const auto& [table, position, committed, before, after] = change;
    std::string line = json_head(!before ? "insert" : after ? "update" : "delete", position, committed);
    line += fmt::format(R"(,"table":{},"key":{})", json_text(table.name), json_key(table, after ? *after : *before, typed_));
    if (after) line += R"(,"row":)" + json_row(table, *after, typed_);
    if (before) line += R"(,"old":)" + json_row(table, *before, typed_);
    return line + "}\n";
  }

  std::string drop(const sql::Table& table, Timestamp position) override {
    return fmt::format("{},\"table\":{}}}\n", json_head("drop", position, position), json_text(table.name));
  }

  std::string reset(const sql::Table& table, Timestamp position) override {
    return fmt::format("{},{}}}\n", json_head("create", position, position), json_definition(table));
  }

  std::string copy(const sql::Table& table, Timestamp position, const sql::Row& row) override {
    return fmt::format("{},\"table\":{},\"key\":{},\"row\":{}}}\n", json_head("copy", position, position), json_text(table.name),
                       json_key(table, row, typed_), json_row(table, row, typed_));
  }

  std::string end(const Followed&, const Followed&) override { return {}; }
  std::string resolved(Timestamp position) override { return json_head("resolved", position, position) + "}\n"; }

 private:
  const TypedJson typed_;
};

}  // namespace

std::unique_ptr<Lines> json_lines(TypedJson typed) { return std::make_unique<JsonLines>(std::move(typed)); }

}  // namespace ddb::backup
