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

/// Rows that have this cell of row/cell_tokens.hpp within theirs. An empty one may be anywhere.
std::optional<TextQuery> candidates_around(const std::string& cell);
/// Rows that overlap one of these cells, and empty ranges, which lie within any.
std::optional<TextQuery> candidates_meeting(const std::vector<std::string>& cells);

/// Rows that have this share of the text's trigrams, as pg_trgm cuts them. No row with fewer is as similar, or has words that are.
std::optional<TextQuery> candidates_similar_to(std::string_view text, double threshold);

}  // namespace ddb::sql
