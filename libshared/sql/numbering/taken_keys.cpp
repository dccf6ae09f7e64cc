#include "sql/numbering/taken_keys.hpp"

#include "sql/numbering/sequence.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

bool passes_over_taken_key(const Table* table, const Strictness& strictness) {
  if (table == nullptr || !has_key_sequence(*table) || !key_sequence_of(*table).is_strict) return true;
  return strictness.allows(Leniency::taken_key);
}

}  // namespace ddb::sql
