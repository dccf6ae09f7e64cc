// Queries that find at least the rows of another condition, which SQLite then checks for each: of LIKE, GLOB, tsquery, jsonb and arrays.
// Each returns nullopt if any row may match, whatever tokens it has.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/text/text_query.hpp"

namespace ddb::sql {

/// The trigrams of what a pattern has between its wildcards. It may be LIKE's, with a backslash or nothing for an escape, and mind case or
/// not. `trigrams`: the index's tokenizer.
std::optional<TextQuery> candidates_of_like(std::string_view pattern, Tokenizer& trigrams);
std::optional<TextQuery> candidates_of_glob(std::string_view pattern, Tokenizer& trigrams);

std::optional<TextQuery> candidates_of_tsquery(std::string_view query);

/// Rows with all, or with any, of these tokens of row/container_tokens.hpp.
std::optional<TextQuery> candidates_with_all(std::vector<std::string> tokens);
std::optional<TextQuery> candidates_with_any(const std::vector<std::string>& tokens);

}  // namespace ddb::sql
