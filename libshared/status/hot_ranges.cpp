#include "status/hot_ranges.hpp"

#include <algorithm>
#include <functional>
#include <map>

#include "keeper/nodes.hpp"
#include "policy/load.hpp"
#include "policy/retired.hpp"
#include "proto/neighbours.hpp"

namespace ddb::status {

namespace {

constexpr double step_seconds = 10;

bool tells_more(const proto::RangeFigures& a, const proto::RangeFigures& b) {
  if (a.descriptor.epoch != b.descriptor.epoch) return proto::is_newer(a.descriptor.epoch, b.descriptor.epoch);
  return a.leader == a.replica && b.leader != b.replica;
}

Excess find_excess(const proto::RangeFigures& figures, const policy::Thresholds& limits) {
  Excess excess;
  const auto& steps = figures.steps;
  const auto add = [&](const char* name, double policy::Load::* kind) {
    const auto share = [&](const proto::LoadStep& step) { return policy::load_of(step, limits).*kind; };
    const auto calm = std::ranges::find_if(steps, [&](const proto::LoadStep& step) { return share(step) < 1; });
    if (!steps.empty()) excess.share = std::max(excess.share, share(steps.front()));
    if (calm == steps.begin()) return;
    excess.by += (excess.by.empty() ? "" : ",") + std::string{name};
    excess.seconds =
        std::max(excess.seconds, static_cast<uint64_t>(static_cast<double>(std::distance(steps.begin(), calm)) * step_seconds));
  };
  add("requests", &policy::Load::requests);
  add("cpu", &policy::Load::core);
  add("network", &policy::Load::network);
  const double now = static_cast<double>(figures.requests_per_1000s) / 1000 / static_cast<double>(limits.split_requests);
  const double full = static_cast<double>(figures.bytes) / static_cast<double>(limits.split_bytes);
  excess.share = std::max({excess.share, now, full});
  if (full >= 1) excess.by += excess.by.empty() ? "size" : ",size";
  return excess;
}

std::vector<MeasuredRange> put_together(std::vector<proto::RangeFigures> all, const policy::Thresholds& limits) {
  std::map<RangeId, proto::RangeFigures> best;
  for (auto& figures : all) {
    if (!figures.descriptor.id) continue;  // waits for what its range is
    const auto [at, is_new] = best.try_emplace(figures.descriptor.id);
    if (is_new || tells_more(figures, at->second)) at->second = std::move(figures);
  }
  std::vector<MeasuredRange> ranges;
  for (auto& [id, figures] : best) {
    const NodeId leader = node_of(figures.descriptor, figures.leader);
    Excess excess = find_excess(figures, limits);
    ranges.push_back({std::move(figures), leader, std::move(excess)});
  }
  std::ranges::sort(ranges, {}, [](const MeasuredRange& range) { return range.figures.descriptor.span.start; });
  return ranges;
}

}  // namespace

Result<Measured> measure(keeper::Cluster& cluster, const policy::Thresholds& limits, bool all) {
  const auto nodes = keeper::read_nodes(cluster);
  if (!nodes) return std::unexpected(nodes.error());
  const auto retired = read_retired_nodes(cluster.meta());
  if (!retired) return std::unexpected(retired.error());
  const proto::LoadLimits measured_by{limits.split_bytes, limits.split_requests, limits.split_cpu * 10'000, limits.split_network};
  auto answers =
      cluster.ask(*nodes, proto::FiguresRequest{.ranges = {}, .all = all, .limits = measured_by}, keeper::answer_patience);
  Measured out;
  std::vector<proto::RangeFigures> figures;
  for (size_t i = 0; i < nodes->size(); ++i) {
    const proto::NodeInfo& node = (*nodes)[i];
    MeasuredNode& measured = out.nodes.emplace_back(MeasuredNode{node, {}});
    if (auto* said = answers[i] ? std::get_if<proto::FiguresReply>(&*answers[i]) : nullptr) {
      std::ranges::move(said->ranges, std::back_inserter(figures));
      measured.said = std::move(*said);
      continue;
    }
    const auto status = !answers[i] && keeper::is_too_old(answers[i].error())
                            ? keeper::ask_status(cluster, {node}).front()
                            : Result<proto::NodeStatusReply>{std::unexpected(answers[i].error())};
    if (status) {
      std::ranges::move(keeper::figures_of(*status).ranges, std::back_inserter(figures));
      out.complaints.push_back(node.address +
                               ": this node is of a version that measures requests alone: it should be brought up to date");
    } else if (!retired->contains(node.node)) {
      out.complaints.push_back(node.address + ": " + to_string(status.error()));
      out.complete = false;
    }
  }
  out.ranges = put_together(std::move(figures), limits);
  return out;
}

Result<policy::Thresholds> read_limits(env::Meta& meta, std::vector<std::string>& complaints) {
  const auto settings = meta.range(proto::config_prefix, prefix_end(proto::config_prefix));
  if (!settings) return std::unexpected(settings.error());
  return policy::read_thresholds(*settings, complaints);
}

Result<std::set<NodeId>> read_retired_nodes(env::Meta& meta) {
  const auto marks = meta.range(policy::drained_prefix, prefix_end(policy::drained_prefix));
  if (!marks) return std::unexpected(marks.error());
  if (marks->entries.empty()) return std::set<NodeId>{};
  const auto ranges = meta.range(proto::range_prefix, prefix_end(proto::range_prefix));
  if (!ranges) return std::unexpected(ranges.error());
  return policy::retired_nodes(*marks, *ranges);
}

NodeId node_of(const proto::RangeDescriptor& range, ReplicaId replica) {
  const auto found = std::ranges::find(range.replicas, replica, &proto::ReplicaInfo::id);
  return found == range.replicas.end() ? NodeId{} : found->node;
}

void sort_by_heat(std::vector<MeasuredRange>& ranges) {
  std::ranges::stable_sort(ranges, std::greater{}, [](const MeasuredRange& range) { return range.excess.share; });
}

Rates rates_of(const proto::LoadStep& step) {
  const auto a_second = [](uint64_t counted) { return static_cast<double>(counted) / step_seconds; };
  return {a_second(step.requests), a_second(step.rows), a_second(step.bytes_in), a_second(step.bytes_out),
          a_second(step.core_us) / 1e6};
}

Rates rates_of(const MeasuredRange& range) {
  if (!range.figures.steps.empty()) return rates_of(range.figures.steps.front());
  return {.requests = static_cast<double>(range.figures.requests_per_1000s) / 1000};
}

}  // namespace ddb::status
