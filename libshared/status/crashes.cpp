#include "status/crashes.hpp"

#include <utility>

#include "codec/archive.hpp"
#include "keeper/nodes.hpp"
#include "status/event_list.hpp"

namespace ddb::status {

namespace {

constexpr const char* crash_event_name = "crashed";

std::vector<Event> recent_events_of_stores(keeper::Cluster& cluster, const keeper::ClusterHealth& health) {
  std::vector<proto::NodeInfo> asked;
  std::vector<Witness> witnesses;
  for (const keeper::OracleHealth& oracle : health.oracles) {
    if (oracle.silence || oracle.id == 0) continue;
    asked.emplace_back().address = oracle.address;
    witnesses.push_back({true, oracle.id});
  }
  for (const keeper::NodeHealth& node : health.nodes) {
    if (node.silence) continue;
    asked.push_back(node.info);
    witnesses.push_back({false, node.info.node.value});
  }
  const proto::EventsRequest request{keeper::crash_warning_lasts / std::chrono::milliseconds{1}};
  auto answers = cluster.ask(asked, request, keeper::answer_patience);
  for (size_t i = 0; i < answers.size(); ++i)
    if (auto* const said = answers[i] ? std::get_if<proto::EventsReply>(&*answers[i]) : nullptr)
      witnesses[i].said = std::move(*said);
  return merge_events(witnesses);
}

}  // namespace

proto::StubEvent gateway_crash_event(const std::string& address, const proto::Event& crashed) {
  const std::vector<Event> worded = merge_events({{.said = {.events = {crashed}, .wall_millis = crashed.millis}}});
  return {crashed.millis, crash_event_name,
          "gateway " + address + " " + (worded.empty() ? crash_event_name : worded.front().text)};
}

std::vector<keeper::Crash> read_crashes(keeper::Cluster& cluster, const keeper::ClusterHealth& health) {
  std::vector<keeper::Crash> crashes;
  const auto add = [&](uint64_t millis, std::string text) { crashes.push_back({static_cast<int64_t>(millis), std::move(text)}); };
  for (const Event& event : recent_events_of_stores(cluster, health))
    if (event.name == crash_event_name) add(event.millis, event.source + " " + event.text);
  const auto reported = cluster.meta().range(proto::stub_event_prefix, prefix_end(proto::stub_event_prefix));
  if (!reported) return crashes;
  for (const env::MetaEntry& entry : reported->entries) {
    const auto event = codec::decode<proto::StubEvent>(entry.value);
    if (event && event->name == crash_event_name) add(event->millis, event->text);
  }
  return crashes;
}

}  // namespace ddb::status
