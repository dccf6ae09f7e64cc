#include "pg/translate/expression_words.hpp"

#include <algorithm>

#include "pg/parse/folding.hpp"
#include "pg/parse/parameters.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/parse/tree.hpp"
#include "pg/type/identifier.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/expression_text.hpp"
#include "sql/schema_text/flat_comments.hpp"
#include "sql/schema_text/source_columns.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::pg {

namespace {

/// Puts numbers in place of the columns that a tree names.
void number_columns(const Node& root, const std::vector<const sql::Column*>& columns, SourceEditor& editor) {
  for (const Node* const node : nodes_with(root, "fields")) {
    const auto is_it = [&](const sql::Column* one) { return sql::same_name(one->name, (*node)["fields"].back().text()); };
    if (const auto found = std::ranges::find_if(columns, is_it); found != columns.end())
      editor.replace_name(*node, "$" + std::to_string(found - columns.begin() + 1));
  }
}

/// LIKE's pattern for what GLOB's matches; nullopt: it has a set of characters.
std::optional<std::string> like_pattern(std::string_view glob) {
  std::string out;
  for (size_t i = 0; i < glob.size(); ++i) {
    const bool single = glob[i] == '[' && i + 2 < glob.size() && glob[i + 2] == ']' && glob[i + 1] != '^';
    if (glob[i] == '[' && !single) return std::nullopt;
    if (single) ++i;
    if (!single && (glob[i] == '*' || glob[i] == '?')) {
      out += glob[i] == '*' ? '%' : '_';
      continue;
    }
    if (glob[i] == '%' || glob[i] == '_' || glob[i] == '\\') out += '\\';
    out += glob[i];
    if (single) ++i;
  }
  return out;
}

/// PostgreSQL's spelling of a blob or of infinity; nullopt: the literal is neither.
std::optional<std::string> typed_constant(std::string_view literal) {
  const auto [kind, text] = sql::DefaultLiteral::decode(literal);
  if (kind == sql::DefaultLiteral::Kind::blob) return "CAST('\\x" + text + "' AS bytea)";
  if (kind == sql::DefaultLiteral::Kind::infinity) return "CAST('" + text + "' AS float8)";
  return std::nullopt;
}

/// Returns the call of json_type() within the form of queries::json_type_name(); nullptr: the node is none.
const sql::SyntaxNode* json_type_within(const sql::ParsedStatement& s, const sql::SyntaxNode* node) {
  constexpr size_t renamings = 5;
  const auto calls = [&](std::string_view name) { return node->is(sql::NodeKind::call) && s.is(node->token, name); };
  for (size_t i = 0; i < renamings; ++i, node = node->children.front())
    if (!calls("replace") || node->children.size() != 3) return nullptr;
  const sql::SyntaxNode& first = *node->parent;
  return calls("json_type") && s.cut(first[1].span) == "'text'" && s.cut(first[2].span) == "'string'" ? node : nullptr;
}

}  // namespace

std::vector<const sql::Column*> named_columns(std::string_view sql, const sql::Table& table) {
  const std::string query = std::string{"SELECT 1 ORDER BY "}.append(sql);
  const sql::ParsedStatement s = sql::parse_statement(query);
  std::vector<const sql::Column*> out;
  for (const sql::SyntaxNode& node : s.tree().nodes()) {
    const sql::Column* const column = node.is(sql::NodeKind::column) ? table.find_column(s.name(node.token)) : nullptr;
    if (column != nullptr && std::ranges::count(out, column) == 0) out.push_back(column);
  }
  return out;
}

std::string with_words(std::string_view sql, std::string_view words, const sql::Table& table) {
  if (sql::parse_statement(sql).tokens.size() < 2) return std::string{sql};  // a column or a constant speaks for itself
  constexpr std::string_view select = "SELECT ";
  const std::string query = std::string{select}.append(words);
  SourceEditor editor{query};
  if (const auto tree = Tree::of(query)) number_columns(tree->root(), sql::source_columns(sql, table), editor);
  return sql::with_source(sql, editor.text().substr(select.size()));
}

std::optional<std::string> kept_words(std::string_view sql, const sql::Table& table) {
  const auto source = sql::source_of_expression(sql);
  if (!source) return std::nullopt;
  const std::vector<const sql::Column*> columns = sql::source_columns(sql, table);
  return with_parameters_as(*source,
                            [&](size_t n) { return n - 1 < columns.size() ? shown_identifier(columns[n - 1]->name) : ""; });
}

std::string in_postgres_words(std::string_view expression, bool keeps_tree) {
  constexpr std::string_view select = "SELECT ";  // without it, replace(...) would begin a statement
  const std::string query = std::string{select}.append(sql::with_flat_comments(expression));
  const sql::ParsedStatement s = sql::parse_statement(query);
  sql::Replacements changes{s};
  const auto replace = [&](size_t token, std::string text) { changes.respell(token, {.text = std::move(text)}); };
  for (const sql::SyntaxNode& node : s.tree().nodes()) {
    const size_t word = node.token;
    if (const sql::SyntaxNode* const inner = json_type_within(s, &node)) {
      changes.rename_function(*inner, "jsonb_typeof");
      changes.replace(node, changes.of(*inner));
    }
    if (keeps_tree && node.is(sql::NodeKind::call) && s.is_any(word, {"char", "time"}))
      replace(word, sql::quote_name(s.at(word)));
    if (node.is(sql::NodeKind::literal))
      if (const auto typed = typed_constant(s.cut(node.span))) replace(node.span.first, *typed);
    if (!node.is(sql::NodeKind::binary)) continue;
    // No label lies below the first, so the value is compared with itself: that gives NULL for NULL too.
    if (query.substr(0, s.tokens[node.span.last - 1].end()).ends_with(sql::ordered_labels({})) &&
        node[1].is(sql::NodeKind::literal)) {
      replace(word, s.symbol(word, "=") ? "<>" : "=");
      changes.splice(node, {word + 1, node.span.last}, {{.child = sql::Subtree{s, node[0]}}});
    }
    if (keeps_tree && s.symbol(word, "||")) replace(word, " " + std::string{sqlite_concatenation} + " ");
    if (s.is(word, "LIKE")) replace(word, "ILIKE");
    if (s.is(word, "REGEXP") && node.is_negated()) replace(word - 1, "!~ "), changes.splice(node, {word, word + 1});
    else if (s.is(word, "REGEXP")) replace(word, "~");
    const size_t pattern = (node[1].is(sql::NodeKind::cast) ? node[1][0] : node[1]).span.first;
    const bool has_pattern = s.is(word, "GLOB") && s.tokens[pattern].kind == sql::TokenKind::string;
    if (const auto like = has_pattern ? like_pattern(s.name(pattern)) : std::nullopt)
      replace(word, "LIKE"), replace(pattern, sql::quote_text(*like));
  }
  return with_double_quotes(changes.text().substr(select.size()));
}

std::string with_default_source(std::string_view sql, std::string_view words) {
  return sql::default_with_source(sql, fit_for_comment(words));
}

}  // namespace ddb::pg
