#include "sql/report/replaced_names.hpp"

#include <functional>
#include <mutex>
#include <set>
#include <string>

#include "sql/parse/lexer.hpp"

namespace ddb::sql::report {

namespace {

struct ReplacedNames {
  std::mutex mutex;
  std::set<std::string, std::less<>> names;
};

ReplacedNames& replaced_names() {
  static auto* const all = new ReplacedNames;  // never destroyed: programs run statements while they end
  return *all;
}

}  // namespace

void declare_replaced(std::string_view name) {
  const std::scoped_lock lock{replaced_names().mutex};
  replaced_names().names.insert(to_lower(name));
}

bool is_replaced(std::string_view name) {
  const std::scoped_lock lock{replaced_names().mutex};
  return replaced_names().names.contains(name);
}

size_t count_replaced() {
  const std::scoped_lock lock{replaced_names().mutex};
  return replaced_names().names.size();
}

}  // namespace ddb::sql::report
