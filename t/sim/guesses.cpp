#include "guesses.hpp"

#include <array>
#include <set>
#include <string>

namespace sim {

namespace {

constexpr std::array guessed_counters{"kguess0", "kguess1", "kguess2", "lkguess0", "lkguess1", "rkguess0", "rkguess1"};

class GuessingClient final : public Loop {
 public:
  GuessingClient(std::unique_ptr<Client> own, CounterHistory& history)
      : Loop{std::move(own), {.pause_max = 60ms}}, history_{history} {
    client().watch_requests([this](const ddb::proto::RangeRequestBody& request) { watch(request); });
  }

 private:
  ddb::txn::Coordinator& coordinator() { return client().coordinator(); }

  void operate() override {
    client().isolate(static_cast<ddb::env::Isolation>(world().random().below(3)));
    client().begin();
    writes_.clear();
    guessed_locks_.clear();
    next_ = 0;
    must_see_ = {};
    begin_statement();
  }

  /// As sql::Prefetcher does. All later statements count as sent when a window opens.
  void begin_statement() {
    next_ += world().random().below(2);
    if (next_ >= guessed_counters.size()) return finish();
    coordinator().next_statement(false);
    const bool shares = coordinator().has_prefetched();
    if (!shares) coordinator().discard_prefetched();
    coordinator().choose_snapshot(shares ? ddb::env::Snapshot::shared : ddb::env::Snapshot::reused);
    if (!world().chance(shares ? 0.2 : 0.6)) return run_statement();
    if (!shares && !coordinator().has_read() && client().is_in_real_time()) must_see_ = world().acknowledged;
    client().read_in_parallel([this](const ddb::txn::ReadRunner& runner) {
      ddb::txn::prefetch(runner, random_guesses(),
                         [this] { world().after(world().between(0ms, 20ms), [this] { prefetched(); }); });
    });
  }

  std::vector<ddb::env::KeyGuess> random_guesses() {
    using Mode = ddb::env::LockMode;
    constexpr std::array modes{Mode::none, Mode::none, Mode::key_share, Mode::no_key_update, Mode::no_key_update, Mode::update};
    std::vector<ddb::env::KeyGuess> guesses(8);
    for (ddb::env::KeyGuess& guess : guesses) {
      guess.key = guessed_counters[world().random().below(guessed_counters.size())];
      guess.lock = modes[world().random().below(modes.size())];
    }
    return guesses;
  }

  void prefetched() {
    guessed_locks_ = coordinator().prefetched().locked_keys();
    for (const ddb::env::Write& write : writes_) guessed_locks_.erase(write.key);
    if (!coordinator().has_prefetched()) must_see_ = {};
    run_statement();
  }

  void run_statement() {
    const ddb::Bytes key = guessed_counters[next_++];
    const bool raises = world().chance(0.35);
    if (raises) guessed_locks_.erase(key);
    client().read_in_parallel([&](const ddb::txn::ReadRunner& runner) {
      ddb::proto::ReadRequest request;
      request.keys = {key};
      const uint64_t id = raises ? coordinator().read_for_update(key) : coordinator().read(key, request);
      runner.await(id, key, [this, key, raises](const ddb::Result<ddb::proto::ReadReply>& reply) {
        if (!reply) return done(false);
        const uint64_t value = std::stoull(reply->values.front().value_or("0"));
        check(key, value);
        const bool has_own_time = client().isolation() == ddb::env::Isolation::read_committed;
        if (raises)
          writes_.push_back(
              {ddb::env::WriteKind::put, key, std::to_string(value + 1), has_own_time ? client().read_ts() : ddb::Timestamp{}});
        begin_statement();
      });
    });
  }

  void check(const ddb::Bytes& key, uint64_t value) {
    require(client().read_ts() >= must_see_, "a statement has missed a commit that had ended before it was sent (PF4)");
    const auto& versions = history_[key];
    const auto later = versions.upper_bound(client().read_ts());
    require(later == versions.begin() || std::prev(later)->second <= value, "a read has returned an outdated counter (PF1)");
    require(later == versions.end() || value < later->second, "a read has returned a counter from its future (PF1)");
  }

  void watch(const ddb::proto::RangeRequestBody& request) {
    if (const auto* leave = std::get_if<ddb::proto::LeaveRequest>(&request)) {
      guessed_locks_.erase(leave->key);
      for (const ddb::Bytes& key : leave->more) guessed_locks_.erase(key);
    }
    const auto* read = std::get_if<ddb::proto::ReadRequest>(&request);
    const bool may_wait = (read != nullptr && read->update_id && read->waits) ||
                          std::holds_alternative<ddb::proto::CommitRequest>(request) ||
                          std::holds_alternative<ddb::proto::PrepareRequest>(request);
    require(!may_wait || guessed_locks_.empty(), "a transaction may wait while it has the lock of a guess (PF2, PF3)");
  }

  void finish() {
    client().commit(writes_, [this](const ddb::Result<ddb::Timestamp>& outcome) {
      if (!outcome) return done(false);
      for (const ddb::env::Write& write : writes_) {
        auto& versions = history_[write.key];
        const auto own = versions.emplace(*outcome, std::stoull(write.value)).first;
        require(own == versions.begin() || std::prev(own)->second < own->second, "an update of a counter was lost");
      }
      done(true);
    });
  }

  CounterHistory& history_;
  size_t next_ = 0;  // counter
  std::vector<ddb::env::Write> writes_;
  std::set<ddb::Bytes> guessed_locks_;  // neither used nor released
  ddb::Timestamp must_see_;
};

}  // namespace

std::unique_ptr<Workload> make_guessing_client(std::unique_ptr<Client> client, CounterHistory& history) {
  return std::make_unique<GuessingClient>(std::move(client), history);
}

}  // namespace sim
