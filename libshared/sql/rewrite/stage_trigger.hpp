// A trigger as it is installed on a stage or on a view. Its steps change stages, and page in their rows first.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "sql/rewrite/stage_change.hpp"

namespace ddb::sql {

struct RewrittenTrigger {
  std::string text;
  std::vector<uint64_t> writes;    // ids of the tables whose stages its body changes
  std::vector<uint64_t> claims;    // those among them that need_claims()
  std::vector<std::string> views;  // that its body changes
};

/// Of a CREATE TRIGGER that SQLite accepts. For one without a tree, the text is a query that fails.
RewrittenTrigger rewrite_trigger(std::string_view sql, const Schema& schema);
/// `once` is asked about each change of the body.
RewrittenTrigger rewrite_trigger(const ParsedStatement& s, const Schema& schema,
                                 const std::function<LoadedOnce(const DmlHead&)>& once);

/// Lets the trigger fire only if `condition` holds, which is tested before its own. The statement must have a tree.
void add_trigger_condition(const ParsedStatement& s, const Subtree& condition, Replacements& changes);

}  // namespace ddb::sql
