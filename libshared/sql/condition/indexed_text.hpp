// Whether a query's expression is the one that a token index is on, though it is spelled otherwise. Dumps and object-relational mappers add
// parentheses and casts: ((title)::text || ' '::text) || body is title || ' ' || body.
#pragma once

#include <optional>
#include <string>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct IndexedText {
  std::string spelling;        // the same for expressions that have the same text, or that differ as the flags below say
  std::string qualifier = {};  // of its columns, quoted and with the dot; may be empty
  bool changes_case = false;   // it has lower() or upper() around it, which the spelling leaves out
  bool raised = false;         // that is upper()
};

/// Of columns of `table`, literals, ||, coalesce(), casts to text, and the functions that make a tsvector. nullopt: it has anything else.
std::optional<IndexedText> indexed_text(const ParsedStatement& s, TokenSpan expression, const Table& table);

}  // namespace ddb::sql
