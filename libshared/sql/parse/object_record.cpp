#include "sql/parse/object_record.hpp"

#include <array>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

std::string_view DomainDescriptor::base_type() const {
  const ParsedStatement s = parse_statement(source);
  size_t end = s.tokens.size();
  for (const std::string_view clause : {"CHECK", "COLLATE", "CONSTRAINT", "DEFAULT", "NOT", "NULL"})
    end = find_word(s, {0, end}, clause);
  return std::string_view{source}.substr(0, end == 0 ? 0 : s.tokens[end - 1].end());
}

ObjectKind ObjectRecord::kind() const {
  constexpr std::array kinds{ObjectKind::routine, ObjectKind::enumeration, ObjectKind::composite,
                             ObjectKind::range,   ObjectKind::domain,      ObjectKind::materialized_query};
  static_assert(kinds.size() == std::variant_size_v<Definition>);
  return kinds.at(definition.index());
}

}  // namespace ddb::sql
