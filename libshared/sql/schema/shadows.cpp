#include "sql/schema/shadows.hpp"

#include <algorithm>
#include <utility>

namespace ddb::sql {

namespace {

bool same_indexes(const Table& a, const Table& b) {
  return std::ranges::equal(a.indexes, b.indexes, [](const Index& one, const Index& other) {
    return one.id == other.id && one.name == other.name && one.sql == other.sql;
  });
}

}  // namespace

bool same_definitions(const Schema& a, const Schema& b) {
  return a.objects() == b.objects() && a.triggers == b.triggers && a.policies == b.policies &&
         std::ranges::equal(a.tables, b.tables, [](const auto& one, const auto& other) {
           if (&one == &other) return true;
           return one.first == other.first && one.second.name == other.second.name && one.second.sql == other.second.sql &&
                  same_indexes(one.second, other.second);
         });
}

std::unique_ptr<ShadowCatalog> Shadows::open(const Schema& schema) {
  std::unique_ptr<ShadowCatalog> found;
  {
    const std::scoped_lock lock{mutex_};
    const auto at = std::ranges::find_if(kept_, [&](const auto& one) { return same_definitions(one->schema(), schema); });
    if (at != kept_.end()) {
      found = std::move(*at);
      kept_.erase(at);
    }
  }
  if (found == nullptr) return ShadowCatalog::unloaded(schema);
  found->adopt(schema);
  return found;
}

void Shadows::keep(std::unique_ptr<ShadowCatalog> shadow) {
  if (shadow == nullptr || !shadow->is_loaded()) return;
  const std::scoped_lock lock{mutex_};
  if (kept_.size() == kept_max) kept_.erase(kept_.begin());
  kept_.push_back(std::move(shadow));
}

}  // namespace ddb::sql
