#include "sql/constraint/key_order.hpp"

#include <algorithm>
#include <set>

#include "sql/bind/sources.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::sql {

namespace {

/// Its triggers name one of these tables, or a view, behind which any may be.
bool triggers_look_at(const Schema& schema, const Table& table, const std::set<const Table*>& others) {
  return std::ranges::any_of(schema.triggers_and_rules_of(table.name), [&](const Trigger* trigger) {
    return may_use_relation(parse_statement(trigger->sql), [&](const std::string& name) {
      return others.contains(schema.find_table(name)) || schema.find_view(name) != nullptr;
    });
  });
}

}  // namespace

bool acts(const ForeignKey& key) {
  const auto does = [](KeyAction action) { return action != KeyAction::no_action && action != KeyAction::restrict_; };
  return key.parent != nullptr && !key.mismatch && !key.beyond && (does(key.on_delete) || does(key.on_update));
}

std::map<uint64_t, bool> parents_that_show(const Schema& schema, const std::vector<ForeignKey>& keys) {
  std::map<const Table*, std::set<const Table*>> children;
  for (const ForeignKey& key : keys)
    if (acts(key)) children[key.parent].insert(key.child);
  std::map<uint64_t, bool> found;
  for (const auto& [parent, direct] : children) {
    std::set<const Table*> reached = direct;
    std::vector<const Table*> next{direct.begin(), direct.end()};
    while (!next.empty()) {
      const auto at = children.find(next.back());
      next.pop_back();
      if (at == children.end()) continue;
      for (const Table* const child : at->second)
        if (reached.insert(child).second) next.push_back(child);
    }
    const bool has_triggers =
        std::ranges::any_of(reached, [&](const Table* child) { return schema.has_triggers_or_rules(child->name); });
    if (reached.contains(parent) || has_triggers || triggers_look_at(schema, *parent, reached))
      found.emplace(parent->id, has_triggers);
  }
  return found;
}

}  // namespace ddb::sql
