#include "sql/row/prepare_hook.hpp"

#include <mutex>
#include <unordered_map>
#include <utility>

#include "base/assert.hpp"

namespace ddb::sql {

namespace {

/// A connection has no place for our data before SQLite 3.44.
struct PrepareHooks {
  std::mutex mutex;
  std::unordered_map<sqlite3*, PrepareHook*> by_connection;

  PrepareHook* find(sqlite3* db) {
    const std::lock_guard lock{mutex};
    const auto found = by_connection.find(db);
    return found != by_connection.end() ? found->second : nullptr;
  }
};

PrepareHooks& prepare_hooks() {
  static auto* const all = new PrepareHooks;  // never destroyed: programs run statements while they end
  return *all;
}

}  // namespace

PrepareHook::PrepareHook(sqlite3* db, Body body) : db_{db}, body_{std::move(body)} {
  const std::lock_guard lock{prepare_hooks().mutex};
  DDB_ASSERT(prepare_hooks().by_connection.emplace(db, this).second);
}

PrepareHook::~PrepareHook() {
  const std::lock_guard lock{prepare_hooks().mutex};
  prepare_hooks().by_connection.erase(db_);
}

Result<void> PrepareHook::run(sqlite3* db, std::string_view sql, const ParsedStatement* parsed) {
  PrepareHook* const hook = prepare_hooks().find(db);
  if (hook == nullptr || hook->is_bypassed_) return {};
  return hook->bypass([&] { return hook->body_(sql, parsed); });
}

Result<void> PrepareHook::bypass(const std::function<Result<void>()>& work) {
  const bool before = std::exchange(is_bypassed_, true);
  auto done = work();
  is_bypassed_ = before;
  return done;
}

}  // namespace ddb::sql
