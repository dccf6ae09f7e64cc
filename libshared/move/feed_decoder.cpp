#include "move/feed_decoder.hpp"

#include <absl/strings/numbers.h>

#include <algorithm>

#include "cli/text.hpp"
#include "codec/json.hpp"
#include "pg/type/values.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::move {

namespace {

std::string_view take_json(codec::JsonReader& in) {
  in.peek();
  const std::string_view from = in.rest();
  in.skip();
  return from.substr(0, from.size() - in.rest().size());
}

/// The feed has values as SQLite stores them, and blobs as PostgreSQL writes them.
Value take_stored_value(codec::JsonReader& in, uint32_t type) {
  if (in.null()) return std::nullopt;
  if (in.peek() == '"') {
    const std::string text = in.string();
    return type == pg::oid::bytea && text.starts_with("\\x") ? text : pg::text_of_value(type, std::string_view{text});
  }
  const std::string number{take_json(in)};
  if (int64_t integer = 0; absl::SimpleAtoi(number, &integer)) return pg::text_of_value(type, integer);
  double real = 0;
  if (!absl::SimpleAtod(number, &real)) in.refuse();
  return pg::text_of_value(type, real);
}

/// nullopt: the object does not have exactly the columns of the table.
std::optional<Row> stored_row(const Table& table, std::string_view object) {
  Row row(table.columns.size());
  size_t count = 0;
  codec::JsonReader in{object};
  in.object([&](std::string_view name) {
    if (const auto at = table.position(name)) {
      row[*at] = take_stored_value(in, table.columns[*at].base_oid);
      ++count;
    } else if (std::ranges::count(table.generated, name) > 0) {
      in.skip();
    } else {
      in.refuse();
    }
  });
  return in.ok() && count == row.size() ? std::optional{std::move(row)} : std::nullopt;
}

/// The "columns" of a definition as a row of NULLs.
std::string null_row_of(codec::JsonReader& in) {
  std::string members;
  in.array([&] {
    in.object([&](std::string_view member) {
      if (member == "name") members += (members.empty() ? "" : ",") + codec::json_string(in.string()) + ":null";
      else in.skip();
    });
  });
  return '{' + members + '}';
}

}  // namespace

FeedDecoder::FeedDecoder(std::span<const Table> tables, std::span<const std::string> ignored) {
  for (const std::string& name : ignored) tables_[name] = nullptr;
  for (const Table& table : tables) tables_[table.feed_name] = &table;
}

Result<FeedLine> FeedDecoder::decode(std::string_view line) const {
  std::string op, ts = "0", time, name, row, old;
  codec::JsonReader in{line};
  in.object([&](std::string_view member) {
    if (member == "op") op = in.string();
    else if (member == "ts") ts = in.string();
    else if (member == "time") time = in.string();
    else if (member == "table") name = sql::without_twin_marks(in.string());
    else if (member == "row") row = take_json(in);
    else if (member == "old") old = take_json(in);
    else if (member == "columns") row = null_row_of(in);
    else in.skip();
  });
  Begin begin;
  if (!in.ok() || !in.at_end() || op.empty() || !absl::SimpleAtoi(ts, &begin.commit))
    return fail(Code::bad_data, "ddb-changes has printed a malformed line");
  begin.time = std::chrono::milliseconds{cli::parse_utc(time).value_or(0)};
  if (op == "resolved") return FeedLine{begin, Reached{begin.commit + 1}};

  const auto changed = [&](const char* how) {
    return fail(Code::refused, "the schema has changed in ddb: table " + name + how,
                "its changes cannot flow back: return by pg_dump, and run ddb-move clean");
  };
  const auto found = tables_.find(name);
  if (found == tables_.end()) return changed(" is new");
  const Table* const table = found->second;
  if (table == nullptr) return FeedLine{};
  if (op == "drop") return changed(" is gone");
  Change change{.table = table, .identity = stored_row(*table, old), .row = stored_row(*table, row)};
  if ((!old.empty() && !change.identity) || (!row.empty() && !change.row)) return changed(" has other columns");
  if (op == "alter") return FeedLine{};
  if (op == "create") return FeedLine{begin, Truncate{{{table, table->name}}}};
  if (change.identity) change.identity->resize(table->identity_size());
  return FeedLine{begin, std::move(change)};
}

}  // namespace ddb::move
