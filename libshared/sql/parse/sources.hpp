// The tables and views that a statement reads, by the names that it gives them.
#pragma once

#include <cstddef>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// In FROM, behind JOIN or behind IN.
struct SourceName {
  size_t schema = 0;  // its token; `name`: it is given none
  size_t name = 0;    // token: a word, quoted or not
};

/// Of the whole statement, sub-queries included, from left to right; and what DELETE is FROM. Without a tree, other words may be among them.
std::vector<SourceName> sources_of(const ParsedStatement& s);

}  // namespace ddb::sql
