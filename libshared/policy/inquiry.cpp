#include "policy/inquiry.hpp"

#include <algorithm>
#include <iterator>

namespace ddb::policy {

namespace {

bool is_part(const proto::FiguresReply& said) { return said.ranges.size() < said.replicas; }

}  // namespace

std::optional<proto::FiguresRequest> Inquiry::next() {
  const bool whole = std::ranges::none_of(figures_.said, is_part);
  if (stage_ == Stage::all) {
    stage_ = Stage::troubled;
    return ask_all();
  }
  if (whole) return std::nullopt;
  if (stage_ == Stage::troubled) {
    stage_ = Stage::leaders;
    if (auto stores = troubled(); !stores.empty()) {
      proto::FiguresRequest request;
      request.stores = std::move(stores);
      return request;
    }
  }
  if (stage_ == Stage::leaders) {
    stage_ = Stage::over;
    if (auto ranges = leaderless(); !ranges.empty()) return proto::FiguresRequest{.ranges = std::move(ranges)};
  }
  return std::nullopt;
}

proto::FiguresRequest Inquiry::ask_all() const {
  proto::FiguresRequest request;
  request.limits = {limits_.split_bytes, limits_.split_requests, limits_.split_cpu * 10'000, limits_.split_network};
  request.all = all_;
  request.all_up_to = all_up_to;
  for (const auto& node : figures_.nodes) {
    if (figures_.drained.contains(node.node)) request.stores.push_back(node.store);
  }
  return request;
}

std::vector<StoreId> Inquiry::troubled() const {
  std::vector<StoreId> stores;
  const uint64_t range_bytes = full_size(figures_, limits_);
  for (const auto& node : figures_.nodes) {
    const auto said = std::ranges::find(figures_.said, node.store, &proto::FiguresReply::store);
    if (said == figures_.said.end() || is_cramped(*said, range_bytes) || said->vitals.is_slow()) stores.push_back(node.store);
  }
  return stores;
}

std::vector<RangeId> Inquiry::leaderless() const {
  std::set<RangeId> led, told;
  for (const auto& said : figures_.said) {
    for (const auto& range : said.ranges) {
      if (!range.descriptor.id) continue;
      (range.leader && range.leader == range.replica ? led : told).insert(range.descriptor.id);
    }
  }
  std::vector<RangeId> out;
  std::ranges::set_difference(told, led, std::back_inserter(out));
  out.resize(std::min(out.size(), named_max));
  return out;
}

void Inquiry::heard(proto::FiguresReply reply) {
  const auto known = std::ranges::find(figures_.said, reply.store, &proto::FiguresReply::store);
  if (known == figures_.said.end()) {
    figures_.said.push_back(std::move(reply));
    return;
  }
  std::set<RangeId> told;
  for (const auto& range : known->ranges) told.insert(range.descriptor.id);
  for (auto& range : reply.ranges) {
    if (told.insert(range.descriptor.id).second) known->ranges.push_back(std::move(range));
  }
}

}  // namespace ddb::policy
