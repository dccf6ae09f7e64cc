#include "console/page.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "console/html.hpp"
#include "console/recent.hpp"

using namespace ddb;
using namespace ddb::console;
using namespace std::chrono_literals;

namespace {

constexpr int64_t evening = 1'800'000'000;

gateway::TrafficStep step_of(int64_t end, uint64_t fast, uint64_t slow = 0) {
  return {.end = end, .counts = {0, 0, 0, fast, 0, 0, 0, 0, 0, slow}};  // up to 1 ms, and up to 100 ms
}

/// Range `hot` has all the requests.
std::vector<status::MeasuredRange> measured_ranges(size_t count, size_t hot) {
  std::vector<status::MeasuredRange> ranges(count);
  for (size_t i = 0; i < count; ++i) {
    ranges[i].figures.descriptor.span.start = i == 0 ? "" : proto::meta_id(i);
    ranges[i].figures.steps.assign(30, {.requests = i == hot ? 9000U : 0U});
  }
  return ranges;
}

/// A cluster in which every name, address and message is `text`.
Snapshot snapshot_with(const std::string& text, size_t nodes, size_t ranges) {
  Snapshot snapshot{.health = {.now = evening, .keeper = text, .gateways = {text}, .gateway_versions = {{text, text}}}};
  keeper::ClusterHealth& health = snapshot.health;
  health.oracles.push_back({.id = 1, .address = text, .version = text});
  for (uint64_t id = 1; id <= nodes; ++id) health.nodes.push_back({.info = {NodeId{id}, {}, {}, text, "region=" + text}});
  for (uint64_t id = 1; id <= ranges; ++id) {
    keeper::RangeHealth& range = health.ranges[RangeId{id}];
    range.mapped = true;
    range.descriptor.span.start = proto::meta_id(id);
    range.descriptor.replicas.emplace_back().node = NodeId{1};
    range.up = {NodeId{1}};
    range.leader = NodeId{id % 2};
  }
  health.backup = {evening, text, 1};
  snapshot.problems = {{keeper::Severity::critical, text, text, "type: ddb-route " + text}};
  Recent recent;
  for (int64_t now = evening - 7200; now <= evening; now += 300)
    recent.add_load(measured_ranges(ranges, ranges / 2), now, [&](const auto&) { return sql::KeyName{text, text}; });
  snapshot.heat = recent.heat();
  snapshot.traffic = {step_of(evening, 5)};
  const gateway::Activity activity{.user = text, .database = text, .application = text, .state = text, .statement = text};
  snapshot.sessions = {{{activity, text}}, {text}, fail(Code::failed, text)};
  snapshot.statements = {{{.user = text, .database = text, .text = text}}};
  snapshot.space->tables.push_back({.database = text, .name = text});
  snapshot.chronicle = {{{1, true, text, text, text}}, {{text, text, 1, 2}}, {text}, {text}};
  snapshot.backups = text;
  snapshot.history = {{}, {{text, {}, {}, text, text, text}}, Error{Code::bad_data, text, text, {}}};
  return snapshot;
}

std::string markup_of(std::string page) {
  std::erase_if(page, [](char c) { return c != '<' && c != '>' && c != '"'; });
  return page;
}

}  // namespace

TEST_CASE("no name, statement or message becomes markup") {
  const std::string page = render_page(snapshot_with("\"'><script>{}&lt;\xff\x1b</style>", 2, 3), View::live, 5s);
  CHECK(markup_of(page) == markup_of(render_page(snapshot_with("plain", 2, 3), View::live, 5s)));
  CHECK(page.contains(R"(&quot;'&gt;&lt;script&gt;{}&amp;lt;\xff\x1b)"));
}

TEST_CASE("a node's card shows its resources, if it tells them") {
  Snapshot snapshot = snapshot_with("name", 2, 3);
  CHECK_FALSE(render_page(snapshot, View::report).contains("flush lag"));
  snapshot.health.nodes[1].resources = proto::Resources{
      .memory_bytes = 150'000'000, .memory_limit = 600'000'000, .flush_lag_ms = 7000, .processor_ms = 420, .disk_wait_ms = 3000};
  const std::string page = render_page(snapshot, View::report);
  for (const char* text : {"memory 150MB of 600MB", "processor 42%", "disk waits 300%", "flush lag 7s"})
    CHECK(page.contains(text));
}

TEST_CASE("the page does not grow with the number of ranges") {
  CHECK(render_page(snapshot_with("name", 12, 5000), View::report).size() < 60'000);
}

TEST_CASE("a snapshot that has nothing is a page too") {
  const std::string page = render_page({}, View::paused);
  CHECK(page.ends_with("</html>\n"));
  CHECK_FALSE(page.contains("nan"));
}

TEST_CASE("the commands of a remedy are marked, and pages of the manual are not") {
  CHECK(advice("there: systemctl start x; or not: ddb-split drain 3, or ddb-up -a DIR; see: ddb-oncall(7)").markup() ==
        "there: <kbd>systemctl start x</kbd>; or not: <kbd>ddb-split drain 3</kbd>, or <kbd>ddb-up -a DIR</kbd>; see: "
        "ddb-oncall(7)");
}

TEST_CASE("the steps of gateways are added, kept when one has gone, and forgotten after an hour") {
  Recent recent;
  recent.add_traffic({step_of(evening - 10, 90), step_of(evening - 10, 0, 10)}, evening);
  recent.add_traffic({step_of(evening - 10, 90), step_of(evening, 7), step_of(evening + 9000, 1)}, evening);
  REQUIRE(recent.traffic().size() == 2);
  CHECK(recent.traffic().front().statements() == 100);
  CHECK(recent.traffic().front().quantile(0.45) == 750us);
  CHECK(recent.traffic().front().quantile(0.99) == 95ms);
  recent.add_traffic({}, evening + 3595);
  CHECK(recent.traffic().size() == 1);
}

TEST_CASE("one hot range of thousands is one hot band, for the last hour") {
  const status::HeatGrid heat = snapshot_with("t", 1, 1000).heat;
  CHECK(heat.times.front() == (evening - 3600) * 1000);
  size_t hot = 0;
  for (const auto& band : heat.bands) hot += band.heat.front() == 900 && band.heat.back() == 900 ? 1 : 0;
  CHECK(hot == 1);
}
