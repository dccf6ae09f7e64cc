#include "backup/change_finder.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "txn/change_survey.hpp"

namespace ddb::backup {

namespace {

using std::chrono::milliseconds;

constexpr size_t few_ranges_max = 16;
constexpr milliseconds usual_closing_time{400};  // F5, F11
constexpr milliseconds survey_interval{150};
constexpr milliseconds survey_timeout{5'000};
constexpr milliseconds refusal_pause{10'000};  // before a node of an earlier release is asked again (UP4)
// J40: a survey lasts about as long as it would take to wake and read the undecided ranges.
constexpr milliseconds survey_patience_min{300};
constexpr milliseconds survey_patience_per_range{10};
constexpr size_t awaited_ranges_max = 1'000;

/// Counts up to `most`. A gap in the map may hide any number.
size_t count_ranges(const txn::RangeMap& map, std::span<const env::KeySpan> spans, size_t most) {
  size_t count = 0;
  for (const env::KeySpan& span : spans) {
    BytesView key = span.start;
    do {
      const auto* route = map.find(key);
      if (route == nullptr || ++count == most) return most;
      key = route->descriptor.span.end;
    } while (!key.empty() && (span.end.empty() || key < span.end));
  }
  return count;
}

}  // namespace

bool has_many_ranges(Connection& connection, const env::KeySpan& span) {
  return connection.load_ranges() &&
         count_ranges(connection.client().ranges().map(), {&span, 1}, few_ranges_max + 1) > few_ranges_max;
}

struct ChangeFinder::State {
  bool is_over() const { return awaited.empty() || survey.undecided().empty(); }

  void answered(NodeId node, Result<proto::AdminReply> reply) {
    auto* ranges = reply ? std::get_if<proto::ChangedRangesReply>(&*reply) : nullptr;
    const auto* error = reply ? std::get_if<Error>(&*reply) : nullptr;
    asked.erase(node);
    if (ranges != nullptr) survey.take(node, std::move(*ranges));
    if (ranges == nullptr || !survey.may_learn_from(node)) awaited.erase(node);
    if (error != nullptr && !may_pass(error->code)) paused_until[node] = net::Loop::now() + refusal_pause;
    if (is_over()) wake();
  }

  void wake() {
    if (const auto parked = std::exchange(parking, nullptr)) parked->wake();
  }

  txn::ChangeSurvey survey;
  std::set<NodeId> awaited;  // may yet add to this survey
  std::set<NodeId> asked;    // a request is under way, perhaps of an earlier survey
  std::map<NodeId, Instant> paused_until;
  std::shared_ptr<client::Scheduler::Parking> parking;
};

ChangeFinder::ChangeFinder(Connection& connection) : connection_{connection}, state_{std::make_shared<State>()} {}

std::vector<env::KeySpan> ChangeFinder::find(const env::KeySpan& span, Timestamp from, Timestamp to) {
  if (!has_many_ranges(connection_, span)) return {span};
  const txn::RangeMap& map = connection_.client().ranges().map();
  state_->survey.begin(span, from, to);
  state_->awaited.clear();
  for (const auto& [node, address] : map.addresses())
    if (state_->paused_until[node] <= net::Loop::now()) state_->awaited.insert(node);

  const milliseconds age{std::max(connection_.kv().lately().now, to).millis() - to.millis()};
  if (age < usual_closing_time && !state_->is_over()) connection_.sleep(usual_closing_time - age);
  for (const Instant began = net::Loop::now(); !state_->is_over();) {
    for (const NodeId node : std::set{state_->awaited}) ask(node);
    if (!await_answers()) break;
    const auto ranges = static_cast<int>(count_ranges(map, state_->survey.undecided(), awaited_ranges_max));
    if (net::Loop::now() - began >= survey_patience_min + ranges * survey_patience_per_range) break;
  }
  return state_->survey.to_read();
}

void ChangeFinder::ask(NodeId node) {
  if (!state_->asked.insert(node).second) return;
  const std::string* text = connection_.client().ranges().map().address(node);
  const auto address = net::parse_address(text != nullptr ? *text : "");
  if (!address) return state_->answered(node, std::unexpected(address.error()));
  connection_.client().router().ask(
      *address, state_->survey.request(node), survey_timeout,
      [state = state_, node](Result<proto::AdminReply> reply) { state->answered(node, std::move(reply)); });
}

bool ChangeFinder::await_answers() {
  if (state_->is_over()) return true;
  const auto parking = state_->parking = std::make_shared<client::Scheduler::Parking>();
  net::Timer timer{connection_.client().loop()};
  timer.after(survey_interval, [state = state_] { state->wake(); });
  return connection_.scheduler().park(parking);
}

}  // namespace ddb::backup
