// Binds the condition and the actions of a rule's source, so that they can follow a rename.
#pragma once

#include <string>
#include <vector>

#include "pg/translate/reading.hpp"
#include "sql/parse/reference.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg::depend {

/// Returns the condition behind `expression_head`, and then each action. The condition of a rule that has none is an empty text.
/// `relation`: the stored name of the rule's table or view. Errors: a name means nothing, as those of the binder.
SqlResult<std::vector<sql::BoundText>> bound_rule_parts(const sql::RuleSource& source, const std::string& relation,
                                                        Reading reading);

bool has_star(const sql::BoundText& part);

/// Whether the part changes `relation`, and has another use for `new_name`. A trigger's SQL can give that relation no alias.
bool cannot_name_target(const sql::BoundText& part, const std::string& relation, const std::string& new_name);

}  // namespace ddb::pg::depend
