#include "client/admin_client.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <memory>
#include <utility>

namespace ddb::client {

namespace {

/// Zero: the reply does not say.
StoreId answering_store(const proto::AdminReply& reply) {
  if (const auto* status = std::get_if<proto::NodeStatusReply>(&reply)) return status->store;
  const auto* figures = std::get_if<proto::FiguresReply>(&reply);
  return figures != nullptr ? figures->store : StoreId{};
}

/// U20: the answer of a node's replacement is no sign of life of that node.
Result<proto::AdminReply> refusal_as_error(Result<proto::AdminReply> reply, StoreId asked) {
  if (const StoreId store = reply ? answering_store(*reply) : StoreId{}; store && asked && store != asked)
    return fail(Code::unavailable, "another store has its address now");
  auto* error = reply ? std::get_if<Error>(&*reply) : nullptr;
  if (error == nullptr) return reply;
  return std::unexpected(std::move(*error));
}

}  // namespace

std::string AdminClient::name() {
  char host[256] = "";
  (void)::gethostname(host, sizeof host - 1);
  return fmt::format("process {} on {}", ::getpid(), host);
}

Instant AdminClient::now() { return net::Loop::now(); }
Duration AdminClient::patience() { return cluster_.options().timeout; }

Result<void> AdminClient::pause(Duration length) {
  net::Timer timer{cluster_.loop()};
  auto waited =
      await<void>(scheduler_, [&](Done<void> done) { timer.after(length, [done = std::move(done)]() mutable { done({}); }); });
  ending_ = ending_ || !waited;
  return waited;
}

Result<Timestamp> AdminClient::time() { return KvClient{cluster_, scheduler_}.now(); }

std::vector<Result<proto::AdminReply>> AdminClient::ask(const std::vector<proto::NodeInfo>& nodes,
                                                        const proto::AdminRequest& request, Duration timeout) {
  struct Round {
    std::vector<Result<proto::AdminReply>> answers;
    size_t left;
    Done<void> done;
  };
  const auto round =
      std::make_shared<Round>(Round{{nodes.size(), fail(Code::unknown_outcome, "the program is stopping")}, nodes.size(), {}});
  const auto answered = [round](size_t i, Result<proto::AdminReply> reply) {
    round->answers[i] = std::move(reply);
    if (--round->left == 0) round->done({});
  };
  if (nodes.empty()) return {};
  (void)await<void>(scheduler_, [&](Done<void> done) {
    round->done = std::move(done);
    for (size_t i = 0; i < nodes.size(); ++i) {
      const auto address = net::parse_address(nodes[i].address);
      if (!address) {
        answered(i, std::unexpected(address.error()));
        continue;
      }
      cluster_.router().ask(*address, request, timeout, [answered, i, store = nodes[i].store](Result<proto::AdminReply> reply) {
        answered(i, refusal_as_error(std::move(reply), store));
      });
    }
  });
  return std::move(round->answers);
}

Result<proto::RangeReply> AdminClient::send(const Bytes& key, const proto::RangeRequestBody& body, uint32_t repeats,
                                            Instant deadline) {
  const auto request = std::make_shared<const proto::RangeRequestBody>(body);
  return await<proto::RangeReply>(scheduler_, [&](Done<proto::RangeReply> done) {
    cluster_.router().send(key, request, repeats, deadline, std::move(done));
  });
}

Result<bool> AdminClient::has_row(const env::KeySpan& span) {
  auto txn = KvClient{cluster_, scheduler_}.begin({});
  if (!txn) return std::unexpected(txn.error());
  for (std::optional<env::KeySpan> left = span; left;) {
    auto page = (*txn)->scan({.span = *left, .rows_max = 1});
    if (!page) return std::unexpected(page.error());
    if (!page->rows.empty()) return true;
    left = std::move(page->rest);
  }
  return false;
}

}  // namespace ddb::client
