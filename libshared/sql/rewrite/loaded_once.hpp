// The parts of an UPDATE or DELETE that only its load evaluates (ST4).
#pragma once

#include <string>
#include <vector>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

struct LoadedOnce {
  struct CommonTable {
    std::string name;
    const SyntaxNode* body;
    size_t width = 0;
  };

  bool rows = false;
  bool values = false;                   // those of SET too, even without FROM
  std::vector<CommonTable> tables = {};  // and these, which RETURNING reads
};

}  // namespace ddb::sql
