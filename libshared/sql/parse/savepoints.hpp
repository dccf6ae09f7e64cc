// What a transaction had at each of its savepoints, for ROLLBACK TO to bring back.
#pragma once

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

template <class State>
class Savepoints {
 public:
  /// Of several with one name the last counts.
  void set(std::string_view name, State state) { all_.emplace_back(name, std::move(state)); }
  /// It and those behind it are gone; what was done since stays.
  void release(std::string_view name) {
    if (!all_.empty() && all_.back().first == name) all_.pop_back();  // the usual case, after each statement
    else all_.erase(find(name), all_.end());
  }
  /// Those behind it are gone. Until the next call; nullptr: there is none of that name.
  const State* roll_back_to(std::string_view name) {
    const auto found = find(name);
    if (found == all_.end()) return nullptr;
    all_.erase(std::next(found), all_.end());
    return &all_.back().second;
  }
  /// At the last of all; nullptr: there is none.
  const State* last() const { return all_.empty() ? nullptr : &all_.back().second; }
  void clear() { all_.clear(); }

 private:
  using All = std::vector<std::pair<std::string, State>>;
  typename All::iterator find(std::string_view name) {
    const auto found = std::find_if(all_.rbegin(), all_.rend(), [&](const auto& one) { return equal_nocase(one.first, name); });
    return found == all_.rend() ? all_.end() : std::prev(found.base());
  }
  All all_;
};

}  // namespace ddb::sql
