#include "policy/replaced.hpp"

#include <set>
#include <string_view>

namespace ddb::policy {

Replacements find_replacements(const Figures& figures) {
  std::set<StoreId> answering;
  for (const auto& reply : figures.said) answering.insert(reply.store);
  std::map<std::string_view, NodeId> by_address;
  for (const auto& node : figures.nodes) {
    if (answering.contains(node.store) && !node.address.empty()) by_address[node.address] = node.node;
  }
  Replacements replacements;
  for (const auto& node : figures.nodes) {
    const auto successor = by_address.find(node.address);
    if (successor != by_address.end() && !answering.contains(node.store)) replacements[node.node] = successor->second;
  }
  return replacements;
}

}  // namespace ddb::policy
