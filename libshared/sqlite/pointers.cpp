#include "sqlite/pointers.hpp"

#include <algorithm>
#include <atomic>
#include <cstdlib>

#include "sql/parse/head.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sqlite/calls.hpp"

namespace ddb::sqlite {

std::map<int64_t, BoundPointers::Pointer>& BoundPointers::running() {
  thread_local std::map<int64_t, Pointer> by_number;
  return by_number;
}

void BoundPointers::add_function(sqlite3* inner) {
  const auto give = [](sqlite3_context* context, int, sqlite3_value** values) {
    const auto found = running().find(sqlite3_value_int64(values[0]));
    if (found == running().end()) sqlite3_result_error(context, "this function is the library's own", -1);
    else sqlite3_result_pointer(context, found->second.address, found->second.type, nullptr);
  };
  own.sqlite3_create_function_v2(inner, "ddb_pointer", 1, SQLITE_UTF8 | SQLITE_DIRECTONLY, nullptr, give, nullptr, nullptr,
                                 nullptr);
}

void BoundPointers::take(size_t position, sqlite3_value* value) {
  const auto found = bound_.find(position);
  if (found != bound_.end()) found->second.address = sqlite3_value_pointer(value, found->second.type);
}

bool BoundPointers::any() const {
  return std::ranges::any_of(bound_, [](const auto& one) { return one.second.address != nullptr; });
}

BoundPointers::Run::Run(const BoundPointers& pointers, std::string_view text, std::span<const sql::Parameter> given)
    : arguments{given.begin(), given.end()} {
  static std::atomic<int64_t> last_number = 0;
  const auto is_pointer = [&](size_t position) {
    const auto found = pointers.bound_.find(position);
    return found != pointers.bound_.end() && found->second.address != nullptr;
  };
  for (const auto& [position, pointer] : pointers.bound_) {
    if (!is_pointer(position)) continue;
    running()[numbers_.emplace_back(++last_number)] = pointer;
    arguments[position].value = numbers_.back();
  }
  sql = sql::with_parameters(
      text, [&](size_t number) { return is_pointer(number - 1) ? "ddb_pointer(?" + std::to_string(number) + ")" : ""; });
}

BoundPointers::Run::~Run() {
  for (const int64_t number : numbers_) running().erase(number);
}

}  // namespace ddb::sqlite
