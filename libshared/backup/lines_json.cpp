// A feed as JSON, an object a line.
#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "backup/lines.hpp"
#include "backup/times.hpp"
#include "base/overloaded.hpp"
#include "cli/literal.hpp"
#include "cli/text.hpp"
#include "codec/json.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::backup {

namespace {

std::string json_text(std::string_view text) { return codec::json_string(cli::valid_utf8(text)); }

void append_member(std::string& object, std::string_view name, const sql::ValueView& value) {
  object += object.empty() ? "" : ",";
  object += json_text(name) + ':';
  object += std::visit(
      Overloaded{[](std::monostate) { return std::string{"null"}; }, [](int64_t number) { return std::to_string(number); },
                 [](double number) { return cli::real_exact(number); }, [](std::string_view text) { return json_text(text); },
                 [](codec::BlobView blob) { return "\"\\\\x" + to_hex(blob.bytes) + '"'; }},
      value);
}

std::string json_row(const sql::Table& table, const sql::Row& row) {
  std::string members;
  for (size_t i = 0; i < table.columns.size(); ++i) append_member(members, table.columns[i].name, codec::to_view(row.values[i]));
  return '{' + members + '}';
}

/// The primary key; with the rowid where there is none, or a NULL in it.
std::string json_key(const sql::Table& table, const sql::Row& row) {
  std::string members;
  bool is_unique = !table.primary_key.empty();
  for (const sql::KeyColumn& column : table.primary_key) {
    const size_t at = table.position(column.column);
    append_member(members, table.columns[at].name, codec::to_view(row.values[at]));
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
    columns +=
        fmt::format(R"({}{{"name":{},"type":{}}})", columns.empty() ? "" : ",", json_text(column.name), json_text(column.type));
  return fmt::format(R"("table":{},"columns":[{}],"sql":{})", json_text(table.name), columns, json_text(table.sql));
}

class JsonLines final : public Lines {
 public:
  bool keeps_rows(const sql::Table& was, const sql::Table& is) const override {
    const auto key_names = [](const sql::Table& table) {
      std::vector<std::string> names;
      for (const sql::KeyColumn& column : table.primary_key) names.push_back(table.column(column.column)->name);
      return names;
    };
    return was.name == is.name && was.rows == is.rows && key_names(was) == key_names(is);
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
    line += fmt::format(R"(,"table":{},"key":{})", json_text(table.name), json_key(table, after ? *after : *before));
    if (after) line += R"(,"row":)" + json_row(table, *after);
    if (before) line += R"(,"old":)" + json_row(table, *before);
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
                       json_key(table, row), json_row(table, row));
  }

  std::string end(const Followed&, const Followed&) override { return {}; }
  std::string resolved(Timestamp position) override { return json_head("resolved", position, position) + "}\n"; }
};

}  // namespace

std::unique_ptr<Lines> json_lines() { return std::make_unique<JsonLines>(); }

}  // namespace ddb::backup
