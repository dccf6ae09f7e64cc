#include "shell/text_import.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "shell/many_rows.hpp"
#include "shell/spool.hpp"
#include "sql/row/token_entries.hpp"

namespace ddb::shell {

namespace {

constexpr size_t text_batch_bytes = 1 << 20;

using TakeRow = std::function<Result<void>(std::span<const sql::ValueView>)>;

std::string part_named(const sql::TextDefinition& table, const char* suffix) {
  return "main." + sql::quote_name(table.name + suffix);
}

/// A query of doc, col, offset and term for each token, and of doc alone for each row, which may have no token.
Result<std::string> tokens_query(sqlite3* from, const sql::TextDefinition& table) {
  const std::string tokens = "temp." + sql::quote_name("tokens of " + table.name);
  const auto made = each_row_of(from,
                                fmt::format("CREATE VIRTUAL TABLE IF NOT EXISTS {} USING fts5vocab(main, {}, instance)", tokens,
                                            sql::quote_name(table.name)),
                                {});
  if (!made) return std::unexpected(made.error());
  const std::string rows =
      table.options.column_sizes ? " UNION ALL SELECT id, NULL, NULL, NULL FROM " + part_named(table, "_docsize") : "";
  return "SELECT doc, col, offset, term FROM " + tokens + rows;
}

/// As the command 'tokens' takes them. With detail=none a token has no column, and goes into the first one that is indexed.
Result<void> each_token_row(sqlite3* from, const sql::TextDefinition& table, const TakeRow& take) {
  const auto query = tokens_query(from, table);
  if (!query) return std::unexpected(query.error());
  uint32_t first_indexed = 0;
  while (first_indexed + 1 < table.columns.size() && std::ranges::count(table.options.unindexed, first_indexed) > 0)
    ++first_indexed;
  std::optional<int64_t> rowid;
  std::vector<Bytes> lists(table.columns.size());
  const auto give = [&] {
    std::vector<sql::ValueView> values{std::string_view{"tokens"}, *rowid};
    for (const Bytes& list : lists) values.emplace_back(codec::BlobView{list});
    auto taken = take(values);
    for (Bytes& list : lists) list.clear();
    return taken;
  };
  const auto read = each_row_of(from, *query + " ORDER BY 1, 2, 3", [&](std::span<const sql::ValueView> token) -> Result<void> {
    const auto* doc = std::get_if<int64_t>(&token[0]);
    if (doc == nullptr) return fail(Code::bad_data, "the index of " + table.name + " is damaged");
    if (auto given = rowid && rowid != *doc ? give() : Result<void>{}; !given) return given;
    rowid = *doc;
    const auto* name = std::get_if<std::string_view>(&token[1]);
    const size_t column = name == nullptr ? first_indexed : std::ranges::find(table.columns, *name) - table.columns.begin();
    if (const auto* term = std::get_if<std::string_view>(&token[3]); term != nullptr && column < lists.size())
      sql::append_listed_token(lists[column], *term);
    return {};
  });
  return read && rowid ? give() : read;
}

Result<void> import_rank(sqlite3* from, const sql::TextDefinition& table, sql::Session& session) {
  const std::string query = "SELECT CAST(v AS TEXT) FROM " + part_named(table, "_config") + " WHERE k = 'rank' AND v NOT NULL";
  return each_row_of(from, query, [&](std::span<const sql::ValueView> rank) -> Result<void> {
    const auto set =
        session.execute(fmt::format("INSERT INTO main.{0}({0}, rank) VALUES('rank', {1})", sql::quote_name(table.name),
                                    sql::quote_text(std::get<std::string_view>(rank[0]))));
    return set ? Result<void>{} : std::unexpected(set.error().error);
  });
}

}  // namespace

std::optional<sql::TextDefinition> loadable_text(std::string_view create) {
  auto table = sql::parse_text_definition(create);
  if (!table || !table->unsupported_option.empty()) return std::nullopt;
  const sql::PrivateDb db;
  const auto made = sql::Query::prepare(db.get(), create);
  return made && made->run() ? table : std::nullopt;
}

Result<uint64_t> count_text_rows(sqlite3* from, const sql::TextDefinition& table) {
  const bool own = table.options.content == sql::Content::own;
  const auto rows =
      own ? Result<std::string>{"SELECT id AS doc FROM " + part_named(table, "_content")} : tokens_query(from, table);
  if (!rows) return std::unexpected(rows.error());
  uint64_t count = 0;
  const auto counted =
      each_row_of(from, "SELECT count(DISTINCT doc) FROM (" + *rows + ")", [&](std::span<const sql::ValueView> row) {
        return count = static_cast<uint64_t>(std::get<int64_t>(row[0])), Result<void>{};
      });
  return counted ? Result<uint64_t>{count} : std::unexpected(counted.error());
}

std::string count_query(const sql::Table& table) {
  const bool elsewhere = table.text && table.text->content == sql::Content::external;
  return "SELECT count(*) FROM main." + sql::quote_name(table.name) + (elsewhere ? "('*entries') WHERE rank IS NULL" : "");
}

Result<void> import_text(sqlite3* from, const sql::TextDefinition& table, sql::Session& session,
                         const std::function<Result<void>(uint64_t rows, uint64_t bytes)>& went_in) {
  const bool own = table.options.content == sql::Content::own;
  const std::string name = sql::quote_name(table.name);
  std::string columns = own ? "rowid" : name + ", rowid";
  for (const std::string& column : table.columns) columns += ", " + sql::quote_name(column);
  ManyRows rows{"INSERT INTO main." + name + "(" + columns + ")", table.columns.size() + (own ? 1 : 2)};
  const auto flush = [&]() -> Result<void> {
    const size_t count = rows.rows();
    const size_t bytes = rows.bytes();
    if (auto in = rows.insert(session, count); !in) return std::unexpected(in.error().error);
    return went_in(count, bytes);
  };
  const TakeRow take = [&](std::span<const sql::ValueView> values) -> Result<void> {
    if (values.size() != rows.columns())
      return fail(Code::bad_data, "the content of " + table.name + " has other columns than the table");
    rows.add(values);
    return rows.full() || rows.bytes() >= text_batch_bytes ? flush() : Result<void>{};
  };
  auto done = own ? each_row_of(from, "SELECT * FROM " + part_named(table, "_content"), take) : each_token_row(from, table, take);
  if (done) done = flush();
  return done ? import_rank(from, table, session) : done;
}

}  // namespace ddb::shell
