#include "shell/dumped_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "shell/many_rows.hpp"
#include "shell/text_import.hpp"

namespace ddb::shell {

namespace {

/// Enough of a statement for its verb and its table: a row may be large.
sql::ParsedStatement head_of(std::string_view statement) {
  constexpr size_t head_bytes = 1024;
  return sql::parse_statement(statement.substr(sql::Lexer{statement}.next().offset, head_bytes));
}

std::string stem_of(const std::string& part) { return sql::to_lower(part.substr(0, part.rfind('_'))); }

/// By its name, which FTS5 puts in quotes, and its first columns. A user's table may have such a name.
bool is_made_by_fts5(const sql::ParsedStatement& create) {
  constexpr std::pair<std::string_view, std::string_view> kinds[] = {{"_data", "(id INTEGER PRIMARY KEY, block BLOB)"},
                                                                     {"_idx", "(segid, term, pgno"},
                                                                     {"_content", "(id INTEGER PRIMARY KEY, c0"},
                                                                     {"_docsize", "(id INTEGER PRIMARY KEY, sz BLOB"},
                                                                     {"_config", "(k PRIMARY KEY, v)"}};
  const size_t name = create.is(2, "IF") ? 5 : 2;
  if (!create.symbol(name + 1, "(") || create.tokens[name].kind == sql::TokenKind::word) return false;
  const std::string_view columns = create.text.substr(create.tokens[name + 1].offset);
  return std::ranges::any_of(
      kinds, [&](const auto& kind) { return create.name(name).ends_with(kind.first) && columns.starts_with(kind.second); });
}

/// The last text of an INSERT INTO sqlite_schema.
std::string written_definition(std::string_view insert) {
  const sql::ParsedStatement s = sql::parse_statement(insert);
  for (size_t i = s.tokens.size(); i-- > 0;)
    if (s.tokens[i].kind == sql::TokenKind::string) return s.name(i);
  return {};
}

Result<void> fill_ordinary(const Spool& spool, const std::string& table, sql::Session& session) {
  std::optional<ManyRows> rows;
  const auto flush = [&]() -> Result<void> {
    const auto in = rows->insert(session, rows->rows());
    return in ? Result<void>{} : std::unexpected(in.error().error);
  };
  const auto read = each_row_of(spool.get(), "SELECT * FROM " + sql::quote_name(table), [&](std::span<const sql::ValueView> row) {
    if (!rows) rows.emplace("INSERT INTO main." + sql::quote_name(table), row.size());
    rows->add(row);
    return rows->full() ? flush() : Result<void>{};
  });
  return read && rows ? flush() : read;
}

}  // namespace

std::vector<std::string> DumpedText::Gathered::definitions() const {
  if (!create.empty()) return {create};
  std::vector<std::string> all;
  for (const auto& [name, sql] : parts) all.push_back(sql);
  return all;
}

std::string DumpedText::Gathered::lacks() const {
  const auto table = sql::parse_text_definition(create);
  if (!table) return {};
  for (const std::string& part : sql::parts_of_text(table->name, table->options))
    if (!parts.contains(sql::to_lower(part))) return part;
  return {};
}

Result<void> DumpedText::Gathered::fill(sql::Session& session) const {
  const auto table = sql::parse_text_definition(create);
  if (!table) {
    for (const auto& [name, sql] : parts)
      if (auto filled = fill_ordinary(*spool, name, session); !filled) return filled;
    return {};
  }
  const std::string row = fmt::format("INSERT INTO sqlite_schema VALUES('table', {0}, {0}, 0, {1})", sql::quote_text(table->name),
                                      sql::quote_text(create));
  for (const std::string_view sql : {std::string_view{"PRAGMA writable_schema = ON"}, std::string_view{row},
                                     std::string_view{"PRAGMA writable_schema = RESET"}})
    if (auto done = spool->run(sql); !done) return done;
  return import_text(spool->get(), *table, session, [](uint64_t, uint64_t) { return Result<void>{}; });
}

const DumpedText::Gathered* DumpedText::owner_of(const std::string& part) const {
  const auto found = tables_.find(stem_of(part));
  return found != tables_.end() && found->second.parts.contains(sql::to_lower(part)) ? &found->second : nullptr;
}

bool DumpedText::fills_part(std::string_view statement) const {
  if (tables_.empty()) return false;
  const std::string table = head_of(statement).head.dml.table;
  return owner_of(table) != nullptr || tables_.contains(sql::to_lower(table));
}

Result<DumpedText::Gathered*> DumpedText::gathered(const std::string& name) {
  if (const auto found = tables_.find(name); found != tables_.end()) return &found->second;
  auto spool = Spool::open();
  if (!spool) return std::unexpected(spool.error());
  return &tables_.emplace(name, Gathered{.create = {}, .parts = {}, .spool = *std::move(spool)}).first->second;
}

Result<bool> DumpedText::take(std::string_view statement, sql::Session& session) {
  const sql::ParsedStatement s = head_of(statement);
  if (s.head.kind == sql::StatementKind::rollback) tables_.clear();
  if (s.head.tag == "CREATE TABLE") return take_part(s, statement, session);
  if (s.head.kind != sql::StatementKind::insert) return false;
  const std::string& table = s.head.dml.table;
  if (const Gathered* const owner = owner_of(table)) {
    const auto done = owner->spool->run(statement);
    return done ? Result<bool>{true} : std::unexpected(done.error());
  }
  // Python's iterdump() has the rows of the table itself, too, before its parts and without their rowids.
  if (const auto own = tables_.find(sql::to_lower(table)); own != tables_.end() && !own->second.lacks().empty()) return true;
  if (!sql::same_name(table, "sqlite_schema") && !sql::same_name(table, "sqlite_master")) return false;
  std::string create = written_definition(statement);
  const auto text = loadable_text(create);
  if (!text) return false;
  const auto one = gathered(sql::to_lower(text->name));
  if (!one) return std::unexpected(one.error());
  (*one)->create = std::move(create);
  return true;
}

/// t_data is the first. If t is there already, the text is what .schema prints, and the session passes over its parts.
Result<bool> DumpedText::take_part(const sql::ParsedStatement& s, std::string_view statement, sql::Session& session) {
  if (!is_made_by_fts5(s)) return false;
  const std::string part = sql::to_lower(s.head.object.back());
  if (!tables_.contains(stem_of(part))) {
    const auto schema = session.schema();
    if (!schema) return std::unexpected(schema.error());
    if (!part.ends_with("_data") || (*schema)->find_table(stem_of(part)) != nullptr || (*schema)->find_table(part) != nullptr)
      return false;
  }
  const auto one = gathered(stem_of(part));
  const auto made = one ? (*one)->spool->run(statement) : std::unexpected(one.error());
  if (!made) return std::unexpected(made.error());
  (*one)->parts.emplace(part, statement);
  return true;
}

std::optional<DumpedText::Gathered> DumpedText::due_before(std::string_view statement) {
  if (tables_.empty()) return std::nullopt;
  const sql::StatementKind kind = head_of(statement).head.kind;
  // Between the parts and their row a dump only makes other tables, and fills them.
  const bool is_between =
      kind == sql::StatementKind::create || kind == sql::StatementKind::insert || kind == sql::StatementKind::pragma;
  const auto due = std::ranges::find_if(
      tables_, [&](const auto& one) { return !is_between || (!one.second.create.empty() && one.second.lacks().empty()); });
  return due == tables_.end() ? std::nullopt : std::optional{std::move(tables_.extract(due).mapped())};
}

}  // namespace ddb::shell
