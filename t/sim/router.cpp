#include "router.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/admin.hpp"
#include "proto/meta_keys.hpp"
#include "proto/within.hpp"

namespace sim {

namespace {
constexpr Duration request_timeout = 1500ms;
constexpr Duration hasty_request_timeout = 400ms;
constexpr Duration repeat_delay = 15ms;

void ask_leader(ddb::proto::RangeRequestBody& body) {
  if (auto* read = std::get_if<ddb::proto::ReadRequest>(&body)) read->anywhere = false;
  if (auto* validate = std::get_if<ddb::proto::ValidateRequest>(&body)) validate->anywhere = false;
}

}  // namespace

/// E1: now and then also where nobody has said that it is worth it: right after a promise was taken back, say.
bool Router::ask_anybody(ddb::proto::RangeRequestBody& body) {
  if (auto* validate = std::get_if<ddb::proto::ValidateRequest>(&body)) return validate->anywhere = validate->anywhere || (asks_anybody && world_.chance(0.1));
  auto* read = std::get_if<ddb::proto::ReadRequest>(&body);
  if (read == nullptr || !read->read_ts || read->update_id) return false;
  return read->anywhere = read->anywhere || (asks_anybody && world_.chance(0.1));
}

void Router::later(Duration delay, std::function<void()> f) {
  world_.after(delay, [alive = alive_, f = std::move(f)] {
    if (*alive) f();
  });
}

/// Never calls back before it returns.
void Router::send(const ddb::txn::Send& wanted, Done done) {
  if (wanted.repeats == 0) return send_now(wanted, std::move(done));
  later(repeat_delay, [this, wanted, done = std::move(done)] { send_now(wanted, done); });
}

void Router::send_now(const ddb::txn::Send& wanted, Done done) {
  const auto refuse = [&](ddb::Code code, const char* why) {
    later({}, [done, error = ddb::Error{code, why, {}, {}}] { done(std::unexpected(error)); });
  };
  const auto* route = map_.find(wanted.key);
  if (route == nullptr) {
    refresh();
    return refuse(ddb::Code::unavailable, "no range is known that holds the key");
  }
  const auto& range = route->descriptor;
  if (!ddb::proto::is_within(*wanted.body, range.span)) return refuse(ddb::Code::wrong_range, "the request spans several ranges");
  // Whoever cannot answer is behind; the leader is next.
  auto body = *wanted.body;
  const bool anywhere = ask_anybody(body) && wanted.repeats == 0;
  if (!anywhere) ask_leader(body);
  const auto targets = ddb::txn::RangeMap::targets(*route);
  std::vector<Endpoint> group;
  for (const auto& replica : targets) group.push_back(directory_.stores.contains(replica.store) ? directory_.stores.at(replica.store) : 0);
  Channels& channels = oracle_.channels();
  const size_t chosen = channels.choose(group, anywhere ? world_.random().below(group.size()) : 0);
  const uint64_t id = world_.fresh_id();
  const auto sent = channels.send(group[chosen], {id, range.id, ddb::codec::encode(ddb::proto::RangeRequest{range.epoch, std::move(body)})},
                                  world_.timeout(hasty_request_timeout, request_timeout));
  requests_[id] = {range.id, targets[chosen].id, wanted.key, std::move(done), sent};
  channels.await(id, sent.timeout, [this, id] { timed_out(id); });
}

void Router::ask_nodes(const std::shared_ptr<ddb::txn::ChangeSurvey>& survey) {
  for (size_t i = 0; i < directory_.nodes.size(); ++i) {
    const ddb::NodeId node{i + 1};
    const uint64_t id = world_.fresh_id();
    questions_[id] = [survey, node](const ddb::Bytes& body) {
      const auto reply = ddb::codec::decode<ddb::proto::AdminReply>(body).value();
      if (const auto* ranges = std::get_if<ddb::proto::ChangedRangesReply>(&reply)) survey->take(node, *ranges);
    };
    network_.send(self_, directory_.nodes[i], ddb::proto::ClientRequest{id, {}, ddb::codec::encode(ddb::proto::AdminRequest{survey->request(node)})});
  }
}

bool Router::received(const ddb::proto::ClientReply& reply) {
  if (const auto question = questions_.extract(reply.id)) return question.mapped()(reply.body), true;
  const auto found = requests_.extract(reply.id);
  if (!found) return false;
  const Request request = std::move(found.mapped());
  oracle_.channels().received(request.sent.way, reply);
  auto body = ddb::codec::decode<ddb::proto::RangeReply>(reply.body);
  require(body.has_value(), "a range's reply cannot be read");
  if (const auto* redirect = std::get_if<ddb::proto::Redirect>(&*body)) {
    map_.learn(*redirect, request.range);
    // Who has the key now may have moved away from whoever was asked. Gateways watch the map; here it is read.
    const auto holds = [&](const auto& range) { return ddb::codec::contains(range.span, request.key); };
    if (std::ranges::none_of(redirect->descriptors, holds)) refresh();
    if (!redirect->leader || redirect->leader == request.replica) map_.suspect(request.range, request.replica);
  }
  const auto* read = std::get_if<ddb::proto::ReadReply>(&*body);
  if (read != nullptr || std::holds_alternative<ddb::proto::Behind>(*body)) map_.learn_ahead(request.range, read != nullptr && read->ahead);
  if (std::holds_alternative<ddb::proto::Behind>(*body)) {
    request.done(ddb::fail(ddb::Code::unavailable, "that replica is behind"));  // the leader is next
  } else {
    request.done(std::move(*body));
  }
  return true;
}

void Router::timed_out(uint64_t id) {
  const auto found = requests_.extract(id);
  if (!found) return;
  const Request request = std::move(found.mapped());
  oracle_.channels().timed_out(request.sent);
  map_.suspect(request.range, request.replica);
  request.done(ddb::fail(ddb::Code::unknown_outcome, "no answer"));
}

void Router::refresh() {
  if (std::exchange(refreshing_, true)) return;
  const ddb::Bytes prefix = ddb::proto::range_prefix;
  oracle_.call(ddb::proto::MetaRangeRequest{prefix, ddb::prefix_end(prefix)}, 1s,
               [this, alive = alive_](ddb::Result<ddb::proto::OracleReply> reply) {
                 if (!*alive) return;
                 refreshing_ = false;
                 const auto* entries = reply ? std::get_if<ddb::env::MetaRange>(&*reply) : nullptr;
                 if (entries == nullptr) return;
                 for (const auto& entry : entries->entries) {
                   if (const auto info = ddb::codec::decode<ddb::proto::RangeInfo>(entry.value)) map_.learn(*info);
                 }
               });
}

}  // namespace sim
