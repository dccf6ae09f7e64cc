#include "sql/schema_text/typed_table.hpp"

#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

bool is_typed(const Table& table) { return descriptor_of(table).is_typed; }

std::string with_typed_mark(std::string create) {
  const ParsedStatement s = parse_statement(create);
  return create.insert(s.tokens.at(element_list(s).first - 1).end(), std::string{typed_mark} + ' ');
}

}  // namespace ddb::sql
