#include "shell/text_dump.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "cli/record.hpp"
#include "shell/many_rows.hpp"
#include "shell/spool.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/row/sorter.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/row/token_entries.hpp"

namespace ddb::shell {

namespace {

/// The rows of one of the two special queries (sql/read/text_cursor.hpp); NULL comes as nothing.
Result<void> each_listed(sql::Session& session, const sql::Table& table, const char* special,
                         const std::function<Result<void>(int64_t rowid, BytesView answer)>& take) {
  struct Rows final : sql::RowSink {
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const sql::ValueView> values) override {
      const auto* blob = std::get_if<codec::BlobView>(&values[1]);
      return take(std::get<int64_t>(values[0]), blob == nullptr ? BytesView{} : blob->bytes);
    }
    std::function<Result<void>(int64_t, BytesView)> take;
  } rows;
  rows.take = take;
  const auto done =
      session.execute(fmt::format("SELECT rowid, rank FROM main.{}('{}')", sql::quote_name(table.name), special), {}, rows);
  return done ? Result<void>{} : std::unexpected(done.error().error);
}

Result<void> with_rank(sql::Session& session, const sql::Table& table,
                       const std::function<Result<void>(std::string_view sql)>& run) {
  return each_listed(session, table, "*rank", [&](int64_t, BytesView rank) {
    return run(fmt::format("INSERT INTO {0}({0},rank) VALUES('rank',{1})", cli::sql_name(table.name), sql::quote_text(rank)));
  });
}

/// From now on the tokenizer of this name takes lists of tokens as they are: a stem that is stemmed again may be another.
Result<void> take_listed_tokens(sqlite3* db, const std::string& name) {
  fts5_tokenizer listed{};
  listed.xCreate = [](void* api, const char**, int, Fts5Tokenizer** made) {
    return *made = static_cast<Fts5Tokenizer*>(api), SQLITE_OK;
  };
  listed.xDelete = [](Fts5Tokenizer*) {};
  listed.xTokenize = [](Fts5Tokenizer*, void* context, int, const char* list, int size,
                        int (*take)(void*, int, const char*, int, int, int)) {
    int rc = SQLITE_OK;
    sql::each_listed_token({list, static_cast<size_t>(size)}, [&](std::string_view token) {
      if (rc == SQLITE_OK) rc = take(context, 0, token.data(), static_cast<int>(token.size()), 0, 0);
    });
    return rc;
  };
  fts5_api* const api = sql::fts5_of(db);
  if (api != nullptr && api->xCreateTokenizer(api, name.c_str(), api, &listed, nullptr) == SQLITE_OK) return {};
  return fail(Code::failed, "no such module: fts5");
}

using TakeLists = std::function<Result<void>(std::span<const sql::ValueView> rowid_and_lists)>;

/// Gathers the entries of one row, and passes it on as lists of tokens.
class TokenRow {
 public:
  TokenRow(TakeLists take, size_t columns) : take_{std::move(take)}, columns_{columns} {}

  Result<void> add(int64_t rowid, BytesView answer) {
    if (auto given = rowid_ != rowid ? give() : Result<void>{}; !given) return given;
    rowid_ = rowid;
    if (answer.empty()) return {};
    const size_t size = sql::take_varint(answer);
    tokens_.emplace_back(answer.substr(0, size));
    std::vector<sql::TokenPosition> positions;
    if (auto read = sql::read_positions(answer.substr(tokens_.back().size()), positions); !read)
      return std::unexpected(read.error());
    for (const sql::TokenPosition position : positions) places_.emplace_back(position, tokens_.size() - 1);
    return {};
  }

  Result<void> give() {
    if (!rowid_) return {};
    std::ranges::sort(places_);
    std::vector<Bytes> lists(columns_);
    for (const auto& [position, token] : places_)
      if (sql::column_at(position) < columns_) sql::append_listed_token(lists[sql::column_at(position)], tokens_[token]);
    std::vector<sql::ValueView> values{*rowid_};
    for (const Bytes& list : lists) values.emplace_back(codec::BlobView{list});
    tokens_.clear();
    places_.clear();
    return take_(values);
  }

 private:
  const TakeLists take_;
  const size_t columns_;
  std::optional<int64_t> rowid_;
  std::vector<std::string> tokens_;
  std::vector<std::pair<sql::TokenPosition, size_t>> places_;  // and which token is there
};

Result<void> each_row_as_lists(sql::Session& session, const sql::Table& table, const TakeLists& take) {
  sql::Sorter by_row;
  auto done = each_listed(session, table, "*entries", [&](int64_t rowid, BytesView answer) {
    Bytes key;
    codec::append_key_part(key, rowid);
    return by_row.add(key, answer);
  });
  if (!done) return done;
  TokenRow row{take, table.columns.size()};
  auto entry = by_row.next();
  for (; entry && *entry; entry = by_row.next())
    if (auto added = row.add(std::get<int64_t>(*codec::take_key_part((*entry)->key)), (*entry)->value); !added) return added;
  return entry ? row.give() : std::unexpected(entry.error());
}

/// In the order of their rowids, which come first.
Result<void> each_document(sql::Session& session, const sql::Table& table, const TakeLists& take) {
  struct Documents final : sql::RowSink {
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const sql::ValueView> values) override { return take(values); }
    TakeLists take;
  } documents;
  documents.take = take;
  const auto done =
      session.execute(fmt::format("SELECT rowid, * FROM main.{} ORDER BY rowid", sql::quote_name(table.name)), {}, documents);
  return done ? Result<void>{} : std::unexpected(done.error().error);
}

Result<void> index_in(const Spool& spool, sql::Session& session, const sql::Table& table) {
  const bool has_documents = table.text->content == sql::Content::own;
  auto done = has_documents ? Result<void>{} : take_listed_tokens(spool.get(), table.text->tokenizer.front());
  if (done) done = spool.run(table.sql);
  if (!done) return done;
  const std::string head = fmt::format("INSERT INTO {}(rowid, {})", sql::quote_name(table.name), sql::declared_columns(table));
  const auto insert = sql::Query::prepare(spool.get(), with_values(head, table.columns.size() + 1, 1));
  if (!insert) return std::unexpected(insert.error());
  const TakeLists take = [&](std::span<const sql::ValueView> row) { return insert->run(row); };
  return has_documents ? each_document(session, table, take) : each_row_as_lists(session, table, take);
}

/// For a table whose files this SQLite is too old to make. Only ddb has the command 'tokens'.
Result<void> dump_as_commands(sql::Session& session, const sql::Table& table, DumpSink& sink) {
  const std::string head =
      fmt::format("INSERT INTO {0}(rowid, {1}, {0})", cli::sql_name(table.name), sql::declared_columns(table));
  auto done = sink.statement(table.sql);
  if (done) done = sink.rows_of(head, table.columns.size() + 2);
  if (!done) return done;
  done = each_row_as_lists(session, table, [&](std::span<const sql::ValueView> row) {
    std::vector<sql::ValueView> command{row.begin(), row.end()};
    command.emplace_back(std::string_view{"tokens"});
    return sink.row(command);
  });
  return done ? dump_rank(session, table, sink) : done;
}

Result<void> dump_part(const Spool& spool, const std::string& part, DumpSink& sink) {
  constexpr std::string_view create = "CREATE TABLE";
  auto done =
      each_row_of(spool.get(), "SELECT sql FROM sqlite_schema WHERE name = " + sql::quote_text(part), [&](const auto& row) {
        return sink.statement(
            fmt::format("{} IF NOT EXISTS{}", create, std::get<std::string_view>(row[0]).substr(create.size())));
      });
  bool first = true;
  return !done ? done
               : each_row_of(spool.get(), "SELECT * FROM " + sql::quote_name(part), [&](std::span<const sql::ValueView> row) {
                   auto told = std::exchange(first, false) ? sink.rows_of("INSERT INTO " + cli::sql_name(part), row.size())
                                                           : Result<void>{};
                   return told ? sink.row(row) : told;
                 });
}

}  // namespace

Result<void> dump_rank(sql::Session& session, const sql::Table& table, DumpSink& sink) {
  return with_rank(session, table, [&](std::string_view sql) { return sink.statement(sql); });
}

Result<std::unique_ptr<Spool>> text_in_spool(sql::Session& session, const sql::Table& table) {
  auto opened = Spool::open();
  if (!opened) return opened;
  const Spool& spool = **opened;
  auto done = index_in(spool, session, table);
  if (done) done = with_rank(session, table, [&](std::string_view sql) { return spool.run(sql); });
  if (done) done = spool.run("COMMIT");  // FTS5 writes what it has kept in memory
  if (!done) return std::unexpected(done.error());
  return opened;
}

Result<void> dump_token_index(sql::Session& session, const sql::Table& table, DumpSink& sink) {
  if (!sql::can_declare(table)) return dump_as_commands(session, table, sink);
  const auto filled = text_in_spool(session, table);
  if (!filled) return std::unexpected(filled.error());
  const Spool& spool = **filled;
  auto done = sink.statement("PRAGMA writable_schema=ON");
  if (done)
    done = sink.statement(fmt::format("INSERT INTO sqlite_schema(type,name,tbl_name,rootpage,sql)VALUES('table',{0},{0},0,{1})",
                                      sql::quote_text(table.name), sql::quote_text(table.sql)));
  for (const std::string& part : sql::parts_of_text(table.name, *table.text))
    if (done) done = dump_part(spool, part, sink);
  return done ? sink.statement("PRAGMA writable_schema=RESET") : done;
}

}  // namespace ddb::shell
