#include "keeper/gather.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.hpp"
#include "env/separator.hpp"
#include "keeper/nodes.hpp"
#include "policy/inquiry.hpp"
#include "policy/retired.hpp"
#include "policy/tenants.hpp"

namespace ddb::keeper {

namespace {

using policy::Decision;
using policy::SplitAction;

constexpr Duration cuts_timeout = std::chrono::minutes{1};  // a store looks at all rows for that
constexpr uint32_t quantiles_per_part = 16;                 // GR1: they show where tenants begin

const proto::RangeDescriptor* find_range(const policy::Figures& figures, RangeId id) {
  const proto::RangeDescriptor* found = nullptr;
  for (const auto& said : figures.said) {
    for (const auto& range : said.ranges) {
      if (range.descriptor.id == id && (found == nullptr || range.leader == range.replica)) found = &range.descriptor;
    }
  }
  return found;
}

/// The store's own, by bytes.
Result<std::vector<Bytes>> ask_for_cuts(Cluster& cluster, const SplitAction& split, const proto::RangeDescriptor& range,
                                        const policy::Figures& figures) {
  const uint32_t finer = std::max<uint32_t>(quantiles_per_part / split.stride, 1), pieces = split.pieces * finer;
  for (const auto& replica : range.replicas) {
    const auto node = std::ranges::find(figures.nodes, replica.node, &proto::NodeInfo::node);
    if (node == figures.nodes.end()) continue;
    const auto answers = cluster.ask({*node}, proto::CutsRequest{range.id, pieces}, cuts_timeout);
    const auto* reply = answers.front() ? std::get_if<proto::CutsReply>(&*answers.front()) : nullptr;
    if (reply == nullptr) continue;
    return policy::choose_size_cuts(reply->keys, pieces, split.stride * finer);
  }
  return fail(Code::unavailable, fmt::format("no node of range {} says where it could be cut", range.id.value),
              "see ddb-split list");
}

/// The shortest first part of a long key that cuts where it does: no row lies between the two. One that is still too long for a range
/// to begin at is cut off, and then rows that begin with it go to the right, too. False: none was.
Result<bool> shorten(Cluster& cluster, std::vector<Bytes>& keys) {
  bool any = false;
  for (Bytes& key : keys) {
    if (key.size() <= env::bound_bytes_max) continue;
    size_t least = 1, enough = key.size();
    while (least < enough) {
      const size_t middle = least + (enough - least) / 2;
      const auto between = cluster.has_row({key.substr(0, middle), key});
      if (!between) return std::unexpected(between.error());
      (*between ? least : enough) = *between ? middle + 1 : middle;
    }
    any = any || enough > env::long_bound_bytes_max;
    key.resize(std::min(enough, env::long_bound_bytes_max));
  }
  if (any) keys.erase(std::ranges::unique(keys).begin(), keys.end());
  return any;
}

/// U6: each piece keeps a row.
Result<std::vector<Bytes>> keep_filled(Cluster& cluster, const std::vector<Bytes>& keys, const proto::RangeDescriptor& range) {
  std::vector<Bytes> cuts;
  Bytes start = range.span.start;
  for (const Bytes& key : keys) {
    if (key <= start) continue;
    const auto filled = cluster.has_row({start, key});
    if (!filled) return std::unexpected(filled.error());
    if (!*filled) continue;
    cuts.push_back(key);
    start = key;
  }
  const auto filled = cluster.has_row({start, range.span.end});
  if (!filled) return std::unexpected(filled.error());
  if (!*filled && !cuts.empty()) cuts.pop_back();
  return cuts;
}

}  // namespace

Result<policy::Memory> recall(Cluster& cluster) {
  env::Meta& meta = cluster.meta();
  const auto entries = meta.range(policy::upkeep_prefix, prefix_end(policy::upkeep_prefix));
  if (!entries) return std::unexpected(entries.error());
  return policy::read_memory(*entries);
}

Result<Gathered> gather(Cluster& cluster, Extent extent) {
  env::Meta& meta = cluster.meta();
  Gathered out;
  const auto settings = meta.range(proto::config_prefix, prefix_end(proto::config_prefix));
  if (!settings) return std::unexpected(settings.error());
  out.limits = policy::read_thresholds(*settings, out.complaints);
  const auto marks = meta.range(policy::drained_prefix, prefix_end(policy::drained_prefix));
  if (!marks) return std::unexpected(marks.error());
  auto nodes = read_nodes(cluster);
  if (!nodes) return std::unexpected(nodes.error());
  const auto now = cluster.time();
  if (!now) return std::unexpected(now.error());
  out.now = *now;
  policy::Inquiry inquiry{*nodes, policy::drained_nodes(*marks), out.limits, extent == Extent::all};
  while (const auto question = inquiry.next()) {
    auto answers = cluster.ask(*nodes, *question, answer_patience);
    std::vector<proto::NodeInfo> answering;  // the others would delay each further question by its timeout
    for (size_t i = 0; i < answers.size(); ++i) {
      if (auto* said = answers[i] ? std::get_if<proto::FiguresReply>(&*answers[i]) : nullptr) {
        inquiry.heard(std::move(*said));
        answering.push_back((*nodes)[i]);
      } else if (!answers[i] && is_too_old(answers[i].error())) {
        if (const auto status = ask_status(cluster, {(*nodes)[i]}).front()) inquiry.heard(figures_of(*status));
      }
    }
    *nodes = std::move(answering);
  }
  out.figures = inquiry.take();
  return out;
}

Result<std::vector<Bytes>> find_cuts(Cluster& cluster, const Decision& decision, const policy::Figures& figures) {
  const auto* split = std::get_if<SplitAction>(&decision.action);
  if (split == nullptr) return std::vector<Bytes>{};
  const auto* range = find_range(figures, decision.range);
  if (range == nullptr) return fail(Code::not_found, fmt::format("no node has range {}", decision.range.value));
  auto cuts = split->keys.empty() ? ask_for_cuts(cluster, *split, *range, figures) : Result<std::vector<Bytes>>{split->keys};
  if (!cuts) return cuts;
  const auto shortened = shorten(cluster, *cuts);
  if (!shortened) return std::unexpected(shortened.error());
  if (*shortened || !split->keys.empty()) cuts = keep_filled(cluster, *cuts, *range);
  if (cuts && cuts->empty()) return fail(Code::refused, "there is no key with rows on both sides");
  return cuts;
}

}  // namespace ddb::keeper
