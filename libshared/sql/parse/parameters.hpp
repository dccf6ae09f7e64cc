// The parameters of a statement, and their numbers.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// Each ?N that follows the highest so far as a bare one, of the same length: SQLite looks each number up among all others, and many take for ever.
std::string unnumbered(std::string sql);

/// Names of a statement's parameters, numbered by SQLite's rules: ":a", or "" for those without a name.
std::vector<std::string> parameter_names(const ParsedStatement& s);

struct ParameterUse {
  size_t offset = 0;      // bytes
  std::string_view text;  // as it is written, within the statement's text
  size_t number = 0;      // from 1, if SQLite accepts it

  size_t end() const { return offset + text.size(); }
};
/// From left to right.
std::vector<ParameterUse> parameter_uses(const ParsedStatement& s);
/// Replaces each parameter by the text for its number. Where that is empty, the parameter stays as ?N.
std::string with_parameters(std::string_view sql, const std::function<std::string(size_t number)>& text_of);

}  // namespace ddb::sql
