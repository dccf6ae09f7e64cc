// Replaces the integer literals of a statement by parameters before the grammar sees it, so that one translation serves all its like.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

constexpr size_t shared_bytes_max = 4096;  // of one text: longer ones are seldom repeated

struct ParameterizedStatement {
  std::string text;              // with $1, $2 ...
  std::vector<int64_t> numbers;  // the parameters' values, of up to 9 digits each
};

/// Replaces only numbers that are compared, added or inserted. Returns nullopt if there are none, or if replacing them could
/// change the statement's meaning.
std::optional<ParameterizedStatement> lifted(std::string_view statement);

/// True if the translation names a table with a partial index, which serves only a query that has the number itself.
bool has_partial_index(const sql::ParsedStatement& statement, const sql::Schema& schema);
/// True if reading it later may give another statement.
bool depends_on_time(std::string_view statement);

}  // namespace ddb::pg
