// Batches and groups of keys over several ranges: R7, K18.
#include "txn/parallel_reads.hpp"

#include <doctest/doctest.h>

#include "env/span.hpp"

using namespace ddb;

namespace {

/// A transaction over two ranges that meet at "m".
struct ParallelReads : txn::Ranges {
  env::KeySpan range_of(BytesView key) const override { return key < "m" ? env::KeySpan{"", "m"} : env::KeySpan{"m", ""}; }

  /// Answers all requests that are under way, and returns their number.
  size_t round_trip(const std::function<proto::RangeReply(const proto::ReadRequest&)>& node) {
    coordinator.timestamp(Timestamp{10});
    const auto sends = coordinator.take().sends;
    for (const txn::Send& send : sends) coordinator.reply(send.token, node(std::get<proto::ReadRequest>(*send.body)));
    for (txn::ReadDone& read : coordinator.take().reads) waiting.extract(read.id).mapped()(std::move(read.reply));
    return sends.size();
  }
  void read(std::vector<env::KeySpan> spans) {
    txn::read_batch(runner, {std::move(spans)}, [this](Result<env::BatchPage> result) { page = std::move(result); });
  }
  std::vector<env::KeySpan> read_set() {
    coordinator.commit({{env::WriteKind::put, "a", "v"}});
    coordinator.timestamp(Timestamp{20});
    return std::get<proto::CommitRequest>(*coordinator.take().sends.at(0).body).read_spans;
  }

  /// Has a row at each key, and at the start of each span.
  static proto::ReadReply new_node(const proto::ReadRequest& request) {
    proto::ReadReply reply = old_node(request);
    reply.spans.resize(request.spans.size(), {true, 1});
    for (const env::KeySpan& span : request.spans) reply.rows.push_back({span.start, "v"});
    return reply;
  }
  static proto::ReadReply old_node(const proto::ReadRequest& request) {
    return {{request.keys.begin(), request.keys.end()}, {}, {}};
  }

  txn::Coordinator coordinator{{.ranges = this}};
  std::map<uint64_t, txn::ReadRunner::Answered> waiting;
  txn::ReadRunner runner{coordinator, *this,
                         [this](uint64_t id, const Bytes&, auto answered) { waiting[id] = std::move(answered); }};
  Result<env::BatchPage> page;
};

}  // namespace

TEST_CASE_FIXTURE(ParallelReads, "R7: a batch is one request for each range, and only what is noted is validated") {
  read({{"x", "y"}, {"b", "c"}, {"k", "p"}, {"q", "r"}});
  CHECK(round_trip(new_node) == 2);
  CHECK(page->rows == std::vector<env::KeyValue>{{"x", "v"}, {"b", "v"}, {"k", "v"}, {"q", "v"}});
  CHECK(page->spans.at(2).rest == env::KeySpan{"m", "p"});
  coordinator.note_read({"b", "c"});
  CHECK(read_set() == std::vector<env::KeySpan>{{"b", "c"}});
}

TEST_CASE_FIXTURE(ParallelReads, "R7, UP4: an older node is asked for keys, and its spans stay unread") {
  read({env::point_span("b"), {"x", "y"}});
  CHECK(round_trip(old_node) == 2);
  CHECK(round_trip(old_node) == 1);
  CHECK(page->spans == std::vector<env::SpanResult>{{true, 1}, {}});
  CHECK(read_set().empty());
}

TEST_CASE_FIXTURE(ParallelReads, "R7: only the range of the first span can fail a batch, and not by a split") {
  const auto succeeds = [&](const Bytes& failing, Code code) {
    read({{"b", "c"}, {"x", "y"}});
    round_trip([&](const auto& request) {
      return request.spans[0].start == failing ? proto::RangeReply{fail(code, "no").error()} : new_node(request);
    });
    return page && page->rows.size() == 1;
  };
  CHECK(succeeds("x", Code::too_old));
  CHECK(succeeds("b", Code::wrong_range));
  CHECK_FALSE(succeeds("b", Code::too_old));
}

TEST_CASE_FIXTURE(ParallelReads, "K18: groups of keys leave together, and do not wait") {
  for (const bool busy : {false, true}) {
    std::vector<env::KeyGroup> groups{{{"x", "b", "c"}, env::LockMode::key_share}, {{"d"}}};
    txn::get_together(runner, groups, [&](auto result) { groups = result.value(); });
    const size_t requests = round_trip([&](const proto::ReadRequest& request) {
      CHECK((request.lock == env::LockMode::none || !request.waits));
      proto::ReadReply reply = new_node(request);
      if (busy && request.keys[0] == "x") reply.busy = {"x"};
      return reply;
    });
    CHECK(requests == 3);
    REQUIRE(groups.empty() == busy);
    if (!busy) CHECK(groups[0].values == std::vector<std::optional<Bytes>>{"x", "b", "c"});
  }
}
