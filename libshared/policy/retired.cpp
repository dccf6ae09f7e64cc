#include "policy/retired.hpp"

#include <charconv>
#include <string_view>

#include "proto/mapped_nodes.hpp"

namespace ddb::policy {

std::set<NodeId> drained_nodes(const env::MetaRange& marks) {
  std::set<NodeId> nodes;
  for (const auto& mark : marks.entries) {
    NodeId node;
    const BytesView digits = BytesView{mark.key}.substr(std::string_view{drained_prefix}.size());
    std::from_chars(digits.data(), digits.data() + digits.size(), node.value);
    nodes.insert(node);
  }
  return nodes;
}

std::set<NodeId> retired_nodes(const env::MetaRange& marks, const env::MetaRange& ranges) {
  std::set<NodeId> nodes = drained_nodes(marks);
  for (const NodeId node : proto::mapped_nodes(ranges)) nodes.erase(node);
  return nodes;
}

}  // namespace ddb::policy
