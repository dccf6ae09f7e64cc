#include "pg/parse/newer_grammar.hpp"

#include <algorithm>
#include <array>

#include "pg/parse/scan.hpp"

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

}  // namespace

bool mask_newer_tokens(std::string& statement) {
  bool masked = false;
  for (const Token& token : scan(statement)) {
    const size_t place = place_to_mask(std::string_view{statement}.substr(token.offset, token.size));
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

std::string_view partition_strategy(std::string_view value) {
  constexpr std::string_view prefix = "PARTITION_STRATEGY_";
  return value.starts_with(prefix) ? value.substr(prefix.size()) : value;
}

}  // namespace ddb::pg
