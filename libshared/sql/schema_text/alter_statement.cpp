#include "sql/schema_text/alter_statement.hpp"

#include <utility>

#include "sql/parse/syntax_tree.hpp"
#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

using Change = AlterTable::Change;

/// Behind the ON CONFLICT that may stand at a token.
size_t behind_conflict(const ParsedStatement& s, size_t at) { return s.is(at, "ON") && s.is(at + 1, "CONFLICT") ? at + 3 : at; }

/// Its name and _, where an expression is about one column alone.
std::string only_column(const ParsedStatement& s) {
  std::string only;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::column)) continue;
    if (!only.empty() && !same_name(only, s.name(node.token))) return "";
    only = s.name(node.token);
  }
  return only.empty() ? "" : only + "_";
}

/// t_a_b_fkey and t_a_check, as PostgreSQL calls them.
std::string name_for(const AlterTable& added) {
  std::string name = added.table;
  if (added.change == Change::add_check) return name + "_" + only_column(parse_statement(added.text)) + "check";
  for (const auto key = decode_foreign_key(added.text); const std::string& column : key.columns) name += "_" + column;
  return name + "_fkey";
}

/// Behind ADD.
std::optional<AlterTable> parse_constraint(const ParsedStatement& s, size_t at, AlterTable wanted) {
  const size_t last = s.tokens.size();
  if (s.is(at, "CONSTRAINT") && s.is_name(at + 1)) wanted.name = s.name(at + 1), at += 2;
  const bool check = s.is(at, "CHECK");
  if (!check && !(s.is(at, "FOREIGN") && s.is(at + 1, "KEY"))) return std::nullopt;
  wanted.change = check ? Change::add_check : Change::add_foreign_key;
  wanted.comment = comment_behind(s, at);
  at += check ? 1 : 2;
  if (!s.symbol(at, "(") || (check && behind_conflict(s, skip_parentheses(s, at, last)) != last)) return std::nullopt;
  wanted.text = s.cut({at, check ? skip_parentheses(s, at, last) : last});  // SQLite ignores the ON CONFLICT of a CHECK
  if (wanted.name.empty()) wanted.name = name_for(wanted);
  return wanted;
}

std::optional<AlterTable> parse_comment(const ParsedStatement& s, size_t at, AlterTable wanted) {
  if (at + 2 != s.tokens.size() || (s.tokens[at + 1].kind != TokenKind::string && !s.is(at + 1, "NULL"))) return std::nullopt;
  wanted.change = Change::comment;
  if (!s.is(at + 1, "NULL")) wanted.text = s.name(at + 1);
  return wanted;
}

/// Behind EXPIRE. What is wrong with the rule is said when it is applied.
std::optional<AlterTable> parse_expiry(const ParsedStatement& s, size_t at, AlterTable wanted) {
  wanted.change = Change::expire;
  if (s.is(at, "NEVER") && at + 1 == s.tokens.size()) return wanted;
  if (!s.is(at, "AFTER") || at + 1 >= s.tokens.size()) return std::nullopt;
  wanted.text = s.name(at + 1).empty() ? " " : s.name(at + 1);
  for (at += 2; at < s.tokens.size(); ++at) wanted.text.append(" ").append(s.at(at));
  return wanted;
}

/// Behind ALTER and the column's name.
std::optional<AlterTable> parse_column(const ParsedStatement& s, size_t at, AlterTable wanted) {
  const size_t last = s.tokens.size();
  if (s.is(at, "COMMENT")) return parse_comment(s, at, std::move(wanted));
  if (s.is(at, "EXPIRE")) return parse_expiry(s, at + 1, std::move(wanted));
  const bool set = s.is(at, "SET");
  const bool drop = s.is(at, "DROP");
  if (set && s.is(at + 1, "DATA")) at += 2;
  if (s.is(at, "TYPE") && at + 1 < last) {
    const size_t value = find_word(s, {at + 1, last}, "USING");
    if (value == at + 1 || value + 1 == last) return std::nullopt;
    wanted.text = s.cut({at + 1, value});
    if (value < last) wanted.value = s.cut({value + 1, last});
    return wanted;
  }
  if ((!set && !drop) || at + 1 >= last) return std::nullopt;
  ++at;
  if (s.is(at, "NOT") && s.is(at + 1, "NULL") && at + 2 == last)
    return wanted.change = set ? Change::set_not_null : Change::drop_not_null, wanted;
  if (set && s.is(at, "NOT") && s.is(at + 1, "NULL") && behind_conflict(s, at + 2) == last) {
    wanted.change = Change::set_not_null;
    wanted.text = s.cut({at + 2, last});
    return wanted;
  }
  if (!s.is(at, "DEFAULT") || (set ? at + 1 == last : at + 1 != last)) return std::nullopt;
  wanted.change = set ? Change::set_default : Change::drop_default;
  wanted.text = s.cut({at + 1, last});
  return wanted;
}

}  // namespace

std::string key_terms(const ParsedStatement& s) {
  std::string out;
  for (const TokenSpan term : split_row(s, element_list(s)))
    out += (out.empty() ? "" : ", ") + quote_name(s.name(term.first)) +
           (s.is(term.first + 1, "COLLATE") ? " COLLATE " + quote_name(s.name(term.first + 2)) : "");
  return out;
}

std::optional<AlterTable> parse_deferred_unique(const ParsedStatement& statement) {
  const ParsedStatement& s = statement;
  if (!s.is(0, "CREATE") || !s.is(1, "INDEX")) return std::nullopt;
  const IndexDescriptor index = IndexDescriptor::decode(s.text);
  const bool excludes = index.exclusion.has_value();
  if (!excludes && !index.is_deferrable()) return std::nullopt;
  if (s.head.on_table.empty()) return std::nullopt;
  AlterTable wanted{.table = s.own_name(s.head.on_table),
                    .name = s.own_name(s.head.name),
                    .change = AlterTable::Change::add_unique,
                    .text = {}};
  if (excludes) return wanted.change = AlterTable::Change::add_exclusion, wanted.text = s.cut({0, s.tokens.size()}), wanted;
  wanted.text = key_terms(s), wanted.value = index.where;
  return wanted;
}

std::optional<AlterTable> parse_alter_table(std::string_view ddl) {
  const ParsedStatement s = parse_statement(ddl);
  size_t at = 2;
  if (!s.is(0, "ALTER") || !s.is(1, "TABLE")) return std::nullopt;
  if (s.is_name(at) && same_name(s.name(at), "main") && s.symbol(at + 1, ".")) at += 2;
  if (!s.is_name(at)) return std::nullopt;
  AlterTable wanted{.table = s.name(at++), .name = {}, .text = {}};
  if (s.is(at, "ADD")) return parse_constraint(s, at + 1, std::move(wanted));
  if (s.is(at, "DROP") && s.is(at + 1, "CONSTRAINT") && s.is_name(at + 2) && at + 3 == s.tokens.size()) {
    wanted.name = s.name(at + 2);
    wanted.change = Change::drop_constraint;
    return wanted;
  }
  // RENAME constraint TO x is of a column.
  if (s.is(at, "RENAME") && s.is(at + 1, "CONSTRAINT") && s.is(at + 3, "TO") && s.is_name(at + 2) && s.is_name(at + 4) &&
      at + 5 == s.tokens.size()) {
    wanted.name = s.name(at + 2);
    wanted.text = s.name(at + 4);
    wanted.change = Change::rename_constraint;
    return wanted;
  }
  if (s.is(at, "SET") && s.is(at + 1, "DEFINITION") && at + 3 == s.tokens.size() && s.tokens.back().kind == TokenKind::string) {
    wanted.text = s.name(at + 2);
    wanted.change = Change::definition;
    return wanted;
  }
  if (s.is(at, "COMMENT")) return parse_comment(s, at, std::move(wanted));
  if (!s.is(at, "ALTER")) return std::nullopt;
  if (s.is(at + 1, "INDEX") && s.is_name(at + 2) && s.is(at + 3, "COMMENT")) {
    auto said = parse_comment(s, at + 3, std::move(wanted));
    if (said) said->name = s.name(at + 2), said->change = Change::index_comment;
    return said;
  }
  at += s.is(at + 1, "COLUMN") ? 2 : 1;
  if (!s.is_name(at)) return std::nullopt;
  wanted.name = s.name(at);
  return parse_column(s, at + 1, std::move(wanted));
}

}  // namespace ddb::sql
