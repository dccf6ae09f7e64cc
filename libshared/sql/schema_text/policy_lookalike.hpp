// A trigger that names the column of a policy's trigger (policy_text.hpp), but has another form. It is an ordinary trigger, although its
// author may believe that it protects rows, so a client cannot create one.
//
// Releases up to 0.5.0 stored such triggers, and their dumps have to load. So one leaves ddb with a seal behind its CREATE, and is taken
// back wherever a mark would be (mark_seals.hpp). SQLite does not store what stands there.
#pragma once

#include <string_view>

#include "base/result.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// True if the statement creates such a trigger and has no seal. That includes a proper trigger on a real column of that name.
bool is_unsealed_policy_lookalike(const ParsedStatement& s);

/// Errors: 42P17 if the statement creates such a trigger without a seal, and that cannot be meant as an ordinary one.
Result<void> check_policy_spelling(const ParsedStatement& s, const Schema& schema);

}  // namespace ddb::sql
