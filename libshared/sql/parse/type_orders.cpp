#include "sql/parse/type_orders.hpp"

#include <atomic>
#include <map>
#include <mutex>

namespace ddb::sql {

namespace {

std::atomic<TypeOrderFactory> type_order_factory = nullptr;

}  // namespace

void use_type_orders(TypeOrderFactory factory) { type_order_factory = factory; }

const codec::TextOrder* find_type_order(const std::string& name) {
  static std::mutex mutex;
  // Never destroyed: programs commit while they end.
  static auto* const known = new std::map<std::string, std::unique_ptr<const codec::TextOrder>>;
  const std::scoped_lock lock{mutex};
  if (const auto found = known->find(name); found != known->end()) return found->second.get();
  const TypeOrderFactory factory = type_order_factory;
  auto made = factory != nullptr ? factory(name) : nullptr;
  return made != nullptr ? known->emplace(name, std::move(made)).first->second.get() : nullptr;
}

}  // namespace ddb::sql
