#include "pg/parse/newer_grammar.hpp"

#include <algorithm>
#include <array>

#include "pg/parse/scan.hpp"
#include "pg/parse/tree.hpp"

namespace ddb::pg {

namespace {

/// Unreserved keywords are left out: they are names wherever they were.
constexpr std::array<std::string_view, 13> newer_keywords{
    "json",        "json_array",     "json_arrayagg", "json_exists", "json_object",  "json_objectagg", "json_query",
    "json_scalar", "json_serialize", "json_table",    "json_value",  "merge_action", "system_user"};

constexpr std::string_view masked_letters = "jmsxob_";
constexpr unsigned char first_mask = 0xf8;

/// The place in the token to mask; npos: PostgreSQL 15 reads it alike.
size_t place_to_mask(std::string_view token) {
  if (token.empty()) return token.npos;
  if (sql::is_digit(token[0]) || token[0] == '.') return token.find_first_of("xXoObB_");
  return std::ranges::any_of(newer_keywords, [&](std::string_view word) { return sql::equal_nocase(token, word); }) ? 0
                                                                                                                    : token.npos;
}

/// To PostgreSQL 15, E'\v' is a letter and no vertical tab. For each backslash that the string loses, a space follows it.
void drop_vertical_tabs(std::string& statement, const Token& token) {
  size_t end = token.offset;
  for (size_t i = token.offset; i < token.end(); ++i) {
    if (statement[i] == '\\' && i + 1 < token.end() && statement[++i] != 'v') statement[end++] = '\\';
    statement[end++] = statement[i];
  }
  statement.replace(end, token.end() - end, token.end() - end, ' ');
}

/// False if no token needs a mask or another spelling. It looks only at bytes, which spares most statements a run of the lexer.
bool may_have_newer_tokens(std::string_view statement) {
  bool in_word = false, in_number = false;
  for (size_t i = 0; i < statement.size(); ++i) {
    const char c = sql::lower(statement[i]);
    const auto begins = [&](std::string_view word) {
      return word[0] == c && sql::equal_nocase(statement.substr(i, word.size()), word);
    };
    if (in_number && std::string_view{"xob_"}.contains(c)) return true;
    const auto is_whole = [&](std::string_view word) {
      const char next = i + word.size() < statement.size() ? sql::lower(statement[i + word.size()]) : ' ';
      return begins(word) && (next < 'a' || next > 'z') && next != '_';
    };
    if (std::ranges::any_of(std::array{"merge_action", "system_user", "without", "\\v"}, begins)) return true;
    if (begins("json") && std::ranges::any_of(newer_keywords, is_whole)) return true;
    const bool is_letter = (c >= 'a' && c <= 'z') || c == '_';
    in_number = sql::is_digit(c) ? !in_word : in_number && (is_letter || c == '.');
    in_word = !in_number && (is_letter || sql::is_digit(c));
  }
  return false;
}

}  // namespace

bool mask_newer_tokens(std::string& statement) {
  if (!may_have_newer_tokens(statement)) return false;
  bool masked = false, escapes = false;
  const Tokens tokens = scan(statement);
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    const Token& token = tokens[i];
    const std::string_view word = std::string_view{statement}.substr(token.offset, token.size);
    escapes = token.form == Form::escaped || (escapes && word.starts_with('\''));  // a string may go on in the next line
    if (escapes) drop_vertical_tabs(statement, token);
    // The scanner looks ahead for TIME, and would stop at a comment.
    if (const size_t gap = tokens[i + 1].offset - token.end(); sql::equal_nocase(word, "without"))
      statement.replace(token.end(), gap, gap, ' ');
    const size_t place = place_to_mask(word);
    if (place == std::string_view::npos) continue;
    char& letter = statement[token.offset + place];
    letter = static_cast<char>(first_mask + masked_letters.find(sql::lower(letter)));
    masked = true;
  }
  return masked;
}

void unmask(char* text) {
  for (; *text != '\0'; ++text) {
    const size_t number = static_cast<unsigned char>(*text) - size_t{first_mask};
    if (number < masked_letters.size()) *text = masked_letters[number];
  }
}

bool as_older_member(std::string_view& member, std::string_view& value) {
  constexpr std::string_view prefix = "PARTITION_STRATEGY_";
  if (member == "strategy" && value.starts_with(prefix)) value.remove_prefix(prefix.size());
  if (member != "matchKind") return true;
  if (value == "MERGE_WHEN_MATCHED") member = "matched", value = "true";
  return value != "MERGE_WHEN_NOT_MATCHED_BY_TARGET";
}

std::string_view newer_clause(const Node& node) {
  if (node.is("MergeStmt") && node.peek("returningList")) return "RETURNING in MERGE";
  if (node.is("MergeWhenClause") && node.peek("matchKind")) return "WHEN NOT MATCHED BY SOURCE";
  if (node.is("AlterTableCmd") && node.peek("subtype").text() == "AT_SetExpression") return "SET EXPRESSION";
  const auto is_newer_option = [&](const Node& option) {
    return option.peek("defname").text() != "admin" || (node.peek("is_grant") && option.peek("arg").text() != "true");
  };
  if (node.is("GrantRoleStmt") && std::ranges::any_of(node.peek("opt"), is_newer_option))
    return "INHERIT, SET or ADMIN FALSE in a membership";
  const bool is_local_time = node.is("FuncCall") && node.peek("funcformat").text() == "COERCE_SQL_SYNTAX" &&
                             node.peek("args").size() == 1 && node.peek("funcname").back().text() == "timezone";
  return is_local_time ? "AT LOCAL" : "";
}

}  // namespace ddb::pg
