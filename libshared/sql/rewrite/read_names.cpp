#include "sql/rewrite/read_names.hpp"

#include "sql/rewrite/rewriter.hpp"

namespace ddb::sql {

namespace {

void drop_index_hint(const ParsedStatement& s, size_t token, const Schema& schema, Replacements& changes) {
  const SyntaxNode* const owner = s.tree().at(token);
  const bool is_hint = owner != nullptr && (owner->is(NodeKind::source) || owner->is(NodeKind::change));
  if (is_hint && token + 3 <= owner->span.last && schema.find_table_of_index(s.name(token + 2)) != nullptr)
    changes.splice(*owner, {token, token + 3});
}

}  // namespace

void replace_names(const ParsedStatement& s, const Schema& schema, Replacements& changes, bool has_temporary_counters) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.is(i, "INDEXED") && s.is(i + 1, "BY")) drop_index_hint(s, i, schema, changes);
    if (!s.is_name(i) || s.tokens[i].size < std::string_view{"sqlite_master"}.size()) continue;
    const std::string name = s.name(i);
    const bool is_schema = equal_nocase(name, "sqlite_master") || equal_nocase(name, "sqlite_schema");
    if ((!is_schema && !equal_nocase(name, "sqlite_sequence")) || !may_name_object(s, i)) continue;
    const bool has_schema = i > 1 && s.symbol(i - 1, ".");
    if (has_schema && same_name(s.name(i - 2), "temp")) continue;
    if (!is_schema && has_temporary_counters) {
      // A qualifier may mean either table, so it stays, and the stored one keeps its name as an alias.
      if (!has_schema || s.symbol(i + 1, ".")) continue;
      const SyntaxNode* const table = s.tree().at(i);
      const SyntaxNode* const source = table != nullptr ? table->parent : nullptr;
      if (source != nullptr && source->is(NodeKind::source) && source->token == SyntaxNode::no_token)
        changes.add_alias(*source, name);
    }
    changes.rename(i, unquote(is_schema ? internal::schema_table : internal::sequence_table));
  }
}

void replace_not_indexed(const ParsedStatement& s, const Schema& schema, Replacements& changes) {
  if (!s.contains(s.all(), "INDEXED")) return;
  for (const SyntaxNode& source : s.tree().nodes()) {
    if (!source.is(NodeKind::source) || !source[0].is(NodeKind::table) || source[0].common_table != nullptr) continue;
    const size_t name = source[0].token, hint = label_of(source) + 1;
    const Table* const table = s.is(hint, "NOT") ? schema.find_table(s.name(name)) : nullptr;
    if (table == nullptr || table->indexes.empty() || table->text) continue;
    changes.rename(name, table->name + std::string{internal::unindexed_suffix});
    changes.splice(source, {hint, hint + 2});
    if (source.token == SyntaxNode::no_token) changes.add_alias(source, s.name(name));
  }
}

}  // namespace ddb::sql
