// Counts how often SQL text is read, so that a test notices a pass that reads a statement once more.
#pragma once

#include <cstdint>

namespace ddb::sql {

struct ParseCounts {
  uint64_t grammar_runs = 0;  // of PostgreSQL's parser
  uint64_t lexer_runs = 0;    // that reach the end of their text
  uint64_t syntax_trees = 0;
  uint64_t prepares = 0;  // by SQLite
};

inline constinit thread_local ParseCounts parse_counts;

}  // namespace ddb::sql
