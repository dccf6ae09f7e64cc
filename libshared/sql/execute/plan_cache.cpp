#include "sql/execute/plan_cache.hpp"

#include <ranges>
#include <utility>

#include "sql/schema_text/view_path.hpp"

namespace ddb::sql {

/// One run looks its text up several times, so the first place is tried before the text is hashed.
PlanCache::Text* PlanCache::use(std::string_view text) {
  if (!texts_.empty() && texts_.front().text == text) return &texts_.front();
  const auto found = text.size() > text_bytes_max ? by_text_.end() : by_text_.find(text);
  if (found == by_text_.end()) return nullptr;
  texts_.splice(texts_.begin(), texts_, found->second);
  return &texts_.front();
}

const std::shared_ptr<Plan>* PlanCache::find(const Key& key) {
  const Text* const known = use(key.text);
  if (known == nullptr) return nullptr;
  const auto has_paths = [&](const ViewPaths* own) {
    return own == key.view_paths || (own != nullptr && key.view_paths != nullptr && *own == *key.view_paths);
  };
  for (const Entry& entry : known->entries | std::views::reverse)
    if (!entry.plan->is_running && entry.role == key.role && has_paths(entry.view_paths.get())) return &entry.plan;
  return nullptr;
}

void PlanCache::keep(const Key& key, std::shared_ptr<Plan> plan) {
  if (key.text.size() > text_bytes_max || find(key) != nullptr) return;
  if (use(key.text) == nullptr) {
    texts_.push_front({std::string{key.text}, {}});
    by_text_.emplace(texts_.front().text, texts_.begin());
  }
  auto paths = key.view_paths != nullptr ? std::make_shared<const ViewPaths>(*key.view_paths) : nullptr;
  texts_.front().entries.push_back({key.role, std::move(paths), std::move(plan)});
  if (texts_.size() <= texts_max) return;
  by_text_.erase(texts_.back().text);
  texts_.pop_back();
}

void PlanCache::clear() {
  by_text_.clear();
  texts_.clear();
}

}  // namespace ddb::sql
