#include "sql/text/scratch_table.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <utility>

#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

namespace {

constexpr size_t scratch_statements_max = 32;

std::string more_marks(size_t count) {
  std::string marks;
  while (count-- > 0) marks += ", ?";
  return marks;
}

bool is_call_with_literals(const ParsedStatement& s) {
  return !s.tokens.empty() && !s.tree().may_have(s.all(), [&](const SyntaxNode& node) {
    if (node.parent == nullptr)
      return !node.is(NodeKind::call) || s.tokens[0].kind != TokenKind::word || s.is_any(2, {"ALL", "DISTINCT"});
    if (node.is(NodeKind::unary)) return !s.is_any(node.token, {"-", "+"});
    return !node.is(NodeKind::literal) || s.tokens[node.token].kind == TokenKind::parameter ||
           (s.is_identifier(node.token) && !s.is(node.token, "NULL"));
  });
}

}  // namespace

Result<std::unique_ptr<ScratchTable>> ScratchTable::open(const TextDefinition& definition) {
  std::unique_ptr<ScratchTable> table{new ScratchTable{definition}};
  std::string sql = "CREATE VIRTUAL TABLE " + table->name_ + " USING fts5(";
  for (uint32_t i = 0; i < definition.columns.size(); ++i)
    sql += quote_name(definition.columns[i]) + (std::ranges::count(definition.options.unindexed, i) > 0 ? " UNINDEXED, " : ", ");
  std::string tokenizer;  // and no other option: FT6
  for (const std::string& word : definition.options.tokenizer) tokenizer += (tokenizer.empty() ? "" : " ") + quote_text(word);
  if (auto made = table->db_.run(sql + "tokenize = " + quote_text(tokenizer) + ")"); !made) return std::unexpected(made.error());
  return table;
}

Result<std::optional<Value>> ScratchTable::ask(const std::string& sql, std::span<const ValueView> values) {
  if (!prepared_.contains(sql)) {
    auto query = Query::prepare(db_.get(), sql, true);
    if (!query) return std::unexpected(query.error());
    if (prepared_.size() == scratch_statements_max) prepared_.clear();
    prepared_.emplace(sql, *std::move(query));
  }
  const Query& query = prepared_.at(sql);
  const ResetGuard guard{query};
  for (size_t i = 0; i < values.size(); ++i) query.bind(static_cast<int>(i) + 1, values[i]);
  const auto found = query.next();
  if (!found) return std::unexpected(found.error());
  return *found ? std::optional{codec::to_owned(query.column(0))} : std::nullopt;
}

Result<void> ScratchTable::check_query(const std::string& text) {
  const auto asked = ask("SELECT 1 FROM " + name_ + "(?)", std::array{ValueView{std::string_view{text}}});
  return asked ? Result<void>{} : std::unexpected(asked.error());
}

Result<void> ScratchTable::check_command(const ValueView& command, const ValueView& value) {
  const auto asked = ask("INSERT INTO " + name_ + "(" + name_ + ", rank) VALUES (?, ?)", std::array{command, value});
  return asked ? Result<void>{} : std::unexpected(asked.error());
}

Result<std::vector<double>> ScratchTable::weights_of(const std::string& rank) {
  const ParsedStatement s = parse_statement(rank);
  const auto wrong = [&] { return fail(SqlState::invalid_parameter_value, "parse error in rank function: " + rank); };
  if (!is_call_with_literals(s)) return wrong();
  if (!s.is(0, "bm25")) return std::unexpected(no_such_function(s.name(0)));
  std::vector<double> weights;
  if (s.tokens.size() == 3) return weights;
  const auto query = Query::prepare(db_.get(), "SELECT " + std::string{s.cut({2, s.tokens.size() - 1})});
  if (!query || query->step() != SQLITE_ROW) return wrong();
  for (int i = 0; i < query->columns(); ++i) weights.push_back(sqlite3_column_double(query->get(), i));
  return weights;
}

Result<void> ScratchTable::hold(std::span<const ValueView> values) {
  auto asked = sqlite3_get_autocommit(db_.get()) != 0 ? Result<std::optional<Value>>{} : ask("ROLLBACK", {});
  if (asked) asked = ask("BEGIN", {});
  if (asked) asked = ask("INSERT INTO " + name_ + " VALUES (?" + more_marks(values.size() - 1) + ")", values);
  return asked ? Result<void>{} : std::unexpected(asked.error());
}

Result<Value> ScratchTable::call(std::string_view function, std::span<const ValueView> arguments,
                                 std::span<const TextSearch> searches) {
  const std::string select = "SELECT " + std::string{function} + "(" + name_ + more_marks(arguments.size()) + ") FROM " + name_;
  std::string where;
  std::vector<ValueView> values{arguments.begin(), arguments.end()};
  for (const TextSearch& search : searches) {
    where += (where.empty() ? " WHERE " : " AND ") + (search.column < 0 ? name_ : quote_name(definition_.columns[search.column]));
    where += " MATCH ?";
    values.emplace_back(std::string_view{search.text});
  }
  auto asked = ask(select + where, values);
  if (asked && !*asked) asked = ask(select, arguments);
  if (!asked) return std::unexpected(asked.error());
  return std::move(*asked).value_or(Value{});
}

}  // namespace ddb::sql
