// Feeds: the changes of one time after the other add up to the rows, though large commits are passed on the way (J1, J3).
// No change lies in a span that the stores have reported as unchanged (J38).
#include <algorithm>
#include <map>

#include "codec/archive.hpp"
#include "env/span.hpp"
#include "proto/changes.hpp"
#include "workloads.hpp"

namespace sim {

namespace {

class FeedReader final : public Loop {
 public:
  FeedReader(std::unique_ptr<Client> client, const Habits& habits, ddb::env::KeySpan span)
      : Loop{std::move(client), habits}, span_{std::move(span)} {}

 private:
  using Rows = ddb::Result<std::vector<ddb::env::KeyValue>>;
  using Copy = std::map<ddb::Bytes, ddb::Bytes>;

  void operate() override {
    client().oracle().call(ddb::proto::TimestampRequest{1}, 2s, [this](const ddb::Result<ddb::proto::OracleReply>& reply) {
      const auto* now = reply ? std::get_if<ddb::proto::TimestampReply>(&*reply) : nullptr;
      if (now == nullptr) return done(false);
      const ddb::Timestamp to = now->first;
      // After a while followers answer.
      world().after(world().chance(0.2) ? world().between(1ms, 600ms) : Duration{},
                    [this, to] { !at_ || world().chance(0.2) ? read_rows(to) : begin_survey(to); });
    });
  }

  /// A copy is begun at `to`, or compared with what its own time looks like by now.
  void read_rows(ddb::Timestamp to) {
    client().begin(8s, {at_ ? at_ : to});
    client().scan(span_, [this, to](const Rows& rows) {
      if (!rows) return failed(rows.error());
      Copy seen;
      for (const auto& row : *rows) seen[row.key] = row.value;
      require(!at_ || seen == copy_, "a feed's copy differs from the rows of its time: what begins with " + span_.start);
      if (!at_) at_ = to;
      copy_ = std::move(seen);
      done(true);
    });
  }

  /// Few ranges rest for a whole round here, so the survey is often about the end of it.
  void begin_survey(ddb::Timestamp to) {
    surveyed_since_ =
        world().chance(0.5) || to <= at_ ? at_ : ddb::Timestamp{at_.value + world().random().below(to.value - at_.value)};
    survey_->begin(span_, surveyed_since_, to);
    survey(to);
  }

  void survey(ddb::Timestamp to) {
    client().router().ask_nodes(survey_);
    if (survey_->undecided().empty() || world().chance(0.3)) return read_changes(to);
    world().after(world().between(1ms, 300ms), [this, to] { survey(to); });
  }

  void read_changes(ddb::Timestamp to) {
    const auto apply = [this, to](const Rows& rows) {
      if (!rows) return failed(rows.error());
      for (const auto& row : *rows) take(row.key, ddb::codec::decode<ddb::proto::KeyChanges>(row.value).value());
      at_ = to;
      done(true);
    };
    client().begin(8s, {to});
    client().scan(span_, apply, ddb::proto::select_changes(at_));
  }

  void take(const ddb::Bytes& key, const ddb::proto::KeyChanges& changes) {
    if (changes.versions.empty()) return;
    const auto has_key = [&](const ddb::env::KeySpan& span) { return ddb::env::bounds(span).contains(key); };
    require(changes.versions.front().ts <= surveyed_since_ || std::ranges::any_of(survey_->to_read(), has_key),
            "a store has denied a change of " + key);
    const auto had = copy_.extract(key);
    require(changes.cut || changes.before == (had ? std::optional{had.mapped()} : std::nullopt),
            "a feed has missed a change of " + key);
    if (const auto& value = changes.versions.front().value) copy_[key] = *value;
  }

  void failed(const ddb::Error& error) {
    if (error.code == ddb::Code::too_old) at_ = {};
    done(false);
  }

  const ddb::env::KeySpan span_;
  ddb::Timestamp at_;  // of the copy; zero: there is none
  Copy copy_;
  const std::shared_ptr<ddb::txn::ChangeSurvey> survey_ = std::make_shared<ddb::txn::ChangeSurvey>();
  ddb::Timestamp surveyed_since_;
};

}  // namespace

std::unique_ptr<Workload> make_feed_reader(std::unique_ptr<Client> client, const Habits& habits, ddb::env::KeySpan span) {
  return std::make_unique<FeedReader>(std::move(client), habits, std::move(span));
}

}  // namespace sim
