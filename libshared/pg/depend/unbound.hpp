// What a text uses whose names cannot be bound, as far as its parse tree tells. That may be too much, so no column or label is renamed by it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/reference.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::depend {

/// `own`: the relation that the text belongs to, or nothing. Only the references to relations and routines have offsets.
std::vector<sql::Reference> suggested_references(std::string_view sql, std::string_view own, const sql::Schema& schema);

/// A literal by which a text names a sequence.
struct SequenceLiteral {
  size_t offset = 0;
  std::string text = {};  // without its quotes
};
/// Of a statement in either dialect, or of an expression in SQLite's.
std::vector<SequenceLiteral> sequence_literals(std::string_view text);
/// Adds the sequences that the binder has not reported. That of a key is no object to it, and may have become one since.
void add_sequences(sql::BoundText& text, const sql::Schema& schema);

}  // namespace ddb::pg::depend
