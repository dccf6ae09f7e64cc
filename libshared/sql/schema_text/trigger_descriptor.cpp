#include "sql/schema_text/trigger_descriptor.hpp"

#include "sql/schema_text/trigger_text.hpp"

namespace ddb::sql {

const TriggerDescriptor& descriptor_of(const Trigger& trigger) {
  return trigger.decoded.of(trigger.sql, [&] {
    const ParsedStatement s = parse_statement(trigger.sql);
    return TriggerDescriptor{trigger.record ? *trigger.record : trigger_record_in(s),
                             ExpressionUses::decode(s, find_word(s, {0, s.tokens.size()}, "ON"))};
  });
}

}  // namespace ddb::sql
