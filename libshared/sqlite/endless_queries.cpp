#include "sqlite/endless_queries.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "sql/bind/sources.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sqlite {

namespace {

/// LIKE depends on PRAGMA case_sensitive_like.
bool uses_session_state(const sql::ParsedStatement& s) {
  constexpr std::array<std::string_view, 4> words{"LIKE", "changes", "total_changes", "last_insert_rowid"};
  return std::ranges::any_of(words, [&](std::string_view word) { return sql::may_call(s, word); });
}

bool calls_any(const sql::ParsedStatement& s, const std::set<std::string>& functions) {
  const auto is_one = [&](size_t call) { return functions.contains(sql::to_lower(s.name(call))); };
  return !functions.empty() && (std::ranges::any_of(sql::calls_within(s, s.all()), is_one) ||
                                std::ranges::any_of(sql::relations_within(s, s.all()), is_one));
}

}  // namespace

bool may_be_endless(const sql::ParsedStatement& s) {
  if (sql::may_call(s, "generate_series")) return true;
  if (!sql::may_have(s, s.all(), sql::NodeKind::with)) return false;
  const sql::SyntaxTree& tree = s.tree();
  return std::ranges::any_of(tree.nodes(), [&](const sql::SyntaxNode& node) {
    const sql::SyntaxNode* const part = tree.common_table_at(node.token);
    return part != nullptr && node.token > part->span.first && node.token < part->span.last;
  });
}

bool is_generator(const sql::ParsedStatement& s) {
  if (s.head.kind != sql::StatementKind::select || !s.is(0, "WITH") || !may_be_endless(s) || uses_session_state(s)) return false;
  const sql::SyntaxTree& tree = s.tree();
  return tree.root() != nullptr && std::ranges::none_of(tree.nodes(), [&](const sql::SyntaxNode& node) {
           return node.is(sql::NodeKind::table_call) ||
                  (node.is(sql::NodeKind::table) && tree.common_table_at(node.token) == nullptr);
         });
}

bool begins_like_generator(std::string_view sql) { return sql::begins_with_word(sql, "WITH"); }

QueryTraits traits_of(std::string_view sql, const sql::Schema& schema, const std::set<std::string>& functions) {
  std::vector<std::string_view> texts{sql};
  QueryTraits traits;
  for (size_t i = 0; i < texts.size(); ++i) {
    const sql::ParsedStatement s = sql::parse_statement(texts[i]);
    if (calls_any(s, functions)) traits.calls_program = true;
    if (uses_session_state(s) || traits.calls_program) traits.is_portable = false;
    if (may_be_endless(s)) traits.may_be_endless = true;
    for (const sql::SourceName& source : sql::sources_of(s)) {
      const sql::View* const view = schema.find_view(s.name(source.name));
      if (view != nullptr && std::ranges::count(texts, view->sql) == 0) texts.emplace_back(view->sql);
    }
  }
  return traits;
}

}  // namespace ddb::sqlite
