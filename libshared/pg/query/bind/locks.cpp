#include "pg/query/bind/locks.hpp"

#include <algorithm>
#include <utility>

#include "pg/query/tree/refusal.hpp"

namespace ddb::pg::queries {

namespace {

Lock lock_of(const Node& clause) {
  const std::string_view strength = clause["strength"].text(), wait = clause["waitPolicy"].text();
  clause.skip();
  return {.mode = strength == "LCS_FORKEYSHARE"      ? env::LockMode::key_share
                  : strength == "LCS_FORSHARE"       ? env::LockMode::share
                  : strength == "LCS_FORNOKEYUPDATE" ? env::LockMode::no_key_update
                                                     : env::LockMode::update,
          .wait = wait == "LockWaitBlock"  ? Lock::Wait::block
                  : wait == "LockWaitSkip" ? Lock::Wait::skip
                                           : Lock::Wait::fail};
}

/// Marks the sources that `applies` accepts. A subquery stands for all of its FROM.
From with_locks(From from, const std::function<bool(const From&)>& applies) {
  if (from.shape == From::Shape::join) {
    from.left = std::make_shared<const From>(with_locks(*from.left, applies));
    from.right = std::make_shared<const From>(with_locks(*from.right, applies));
  } else if (!from.is_body && applies(from)) {
    from.is_locked = true;
    if (!from.query) return from;
    Select inner = *from.query;
    for (From& one : inner.from) one = with_locks(std::move(one), [](const From&) { return true; });
    from.query = shared(std::move(inner));
  }
  return from;
}

}  // namespace

void bind_locks(const Node& node, Select& select, const Scope& scope) {
  for (const Node& clause : node["lockingClause"]) {
    Lock& lock = select.locks.emplace_back(lock_of(clause));
    const auto applies = [&](const From& from) {
      const Source* const source = scope.source_with(from.id);
      const auto is_it = [&](const Node& named) {
        return source != nullptr && sql::same_name(named["relname"].text(), source->name);
      };
      if (clause["lockedRels"] && std::ranges::none_of(clause["lockedRels"], is_it)) return false;
      lock.sources.push_back(from.id);
      return true;
    };
    for (From& from : select.from) from = with_locks(std::move(from), applies);
  }
}

void bind_locks_of_combination(const Node& node, Select& select) {
  for (const Node& clause : node["lockingClause"])
    if (select.locks.emplace_back(lock_of(clause)).wait != Lock::Wait::block)
      stop("0A000", "FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT or VALUES");
}

}  // namespace ddb::pg::queries
