#include "pg/translate/temporary_names.hpp"

#include <algorithm>
#include <vector>

#include "pg/parse/folding.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/bind/relation_names.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

std::string with_temporary_names(std::string_view statement, const Reading& reading) {
  const std::string text = with_plain_strings(statement);
  const sql::ParsedStatement s = sql::parse_statement(text);
  const NameResolver names{reading.schema, reading.path};
  sql::Edits edits{text};
  for (const sql::RelationName& one : sql::relation_names(s)) {
    const std::string space = sql::to_lower(one.schema), name = s.name(one.token), stored = temporary_name(name);
    const sql::Token token = s.tokens[one.token];
    if (one.is_new ? s.head.temporary || space == "temp" || space == "pg_temp"
                   : has_temporary(reading.schema, stored) && names.relation(space, name) == stored)
      edits.replace(token.offset, token.end(), s.is_identifier(one.token) ? sql::quote_name(stored) : sql::quote_text(stored));
  }
  const auto renamed = s.head.kind == sql::StatementKind::alter ? sql::DefinitionNames::of(s).renamed_to : std::nullopt;
  if (renamed && (!edits.empty() || has_temporary(reading.schema, s.own_name(s.head.name))))
    edits.replace(s.tokens.back().offset, s.tokens.back().end(), sql::quote_name(temporary_name(*renamed)));
  return edits.empty() ? std::string{statement} : edits.apply();
}

bool names_temporary(std::string_view query, const sql::Schema& schema) {
  const sql::ParsedStatement s = sql::parse_statement(query);
  const auto reads_sequence = [&](const sql::SyntaxNode& node) {
    return node.is(sql::NodeKind::call) && s.is_any(node.token, {"sequence_last_value", "nextval", "currval"}) &&
           node.children.size() == 1 && node[0].is(sql::NodeKind::literal) &&
           has_temporary(schema, sql::unquote(s.name(node[0].token)));
  };
  return std::ranges::any_of(s.tree().nodes(), reads_sequence) ||
         std::ranges::any_of(sql::sources_of(s),
                             [&](const sql::SourceName& one) { return has_temporary(schema, s.name(one.name)); });
}

bool names_only_unqualified(std::string_view statement, std::string_view name, const sql::Schema& schema) {
  bool is_named = false, may_be_stored = false;
  const auto note = [&](std::string_view space, std::string_view relation) {
    const bool is_it = sql::same_name(relation, name);
    is_named |= is_it;
    may_be_stored |= is_it ? !space.empty() : schema.find_view(relation) != nullptr;
  };
  if (const auto tree = Tree::of(statement)) {
    for (const Node* const one : nodes_with(tree->root(), "relname")) note((*one)["schemaname"].text(), (*one)["relname"].text());
  } else {
    const std::string text = with_plain_strings(statement);
    const sql::ParsedStatement s = sql::parse_statement(text);
    for (const sql::RelationName& one : sql::relation_names(s)) note(one.schema, s.name(one.token));
  }
  return is_named && !may_be_stored;
}

}  // namespace ddb::pg
