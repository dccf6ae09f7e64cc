#include "backup/database_copy.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "backup/cluster_lock.hpp"
#include "backup/markers.hpp"
#include "backup/restore.hpp"
#include "backup/saved_metadata.hpp"
#include "backup/scan.hpp"
#include "codec/database_keys.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/rename_database.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/parse/access.hpp"

namespace ddb::backup {

namespace {

constexpr Duration copy_poll_interval = std::chrono::milliseconds{10};
constexpr Duration release_patience = std::chrono::seconds{30};  // longer than the lease of a gateway that has died
constexpr Duration release_poll_interval = std::chrono::milliseconds{200};
constexpr size_t copied_bytes_between_pauses = 256 << 10;

/// Writes only while a name means the database of this number. Otherwise a copy that was paused could publish, or drop, the half-filled
/// database of its successor. The check need not be atomic: the writer has read the name before it, and numbers never return.
class FencedByName final : public ReadOnlyMeta {
 public:
  FencedByName(env::Meta& meta, std::string name, uint64_t number) : meta_{meta}, name_{std::move(name)}, number_{number} {}

  Result<env::MetaRange> range(BytesView key, BytesView end) override { return meta_.range(key, end); }
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override {
    const auto now = database_number(meta_, name_);
    if (!now) return std::unexpected(now.error());
    if (*now != number_) return fail(Code::exists, "another gateway has taken over the copy", "wait until it has finished");
    return meta_.txn(std::move(compares), std::move(ops));
  }

 private:
  env::Meta& meta_;
  const std::string name_;
  const uint64_t number_;
};

class DatabaseCopy {
 public:
  DatabaseCopy(Connection& connection, const CopyRequest& request)
      : connection_{connection}, request_{request}, unfinished_{request.to + " (unfinished copy)"} {}

  Result<void> run() {
    ClusterLock lock{connection_, "copy/" + request_.to};
    if (auto taken = lock.take(); !taken)
      return taken.error().code == Code::busy ? fail(Code::exists, "database \"" + request_.to + "\" is being created") : taken;
    const auto number = database_number(connection_.meta(), request_.from);
    if (!number) return std::unexpected(number.error());
    connection_.confine_to(*number);
    env::Meta& meta = connection_.meta();
    if (auto dropped = drop(meta, unfinished_); !dropped && dropped.error().code != Code::not_found) return dropped;
    // DB2: the new name means nothing from here on. An unknown name would lead clients to the main database.
    if (auto created = sql::Databases{meta}.create(request_.to); !created) return created;
    const auto own = database_number(meta, request_.to);
    if (!own) return std::unexpected(own.error());
    FencedByName created{meta, request_.to, *own}, unfinished{meta, unfinished_, *own};
    if (auto hidden = rename(created, request_.to, unfinished_); !hidden) return (void)drop(created, request_.to), hidden;
    auto done = fill(*number);
    if (done) done = lock.try_take();
    if (done) done = rename(unfinished, unfinished_, request_.to);
    if (!done) (void)drop(unfinished, unfinished_);
    return done;
  }

  void cancel(Error reason) { proceeds_ = std::unexpected(std::move(reason)); }

 private:
  /// Retries while a gateway has the database open, as upkeep may.
  Result<void> when_unused(const std::function<Result<void>()>& change) {
    for (const Instant until = net::Loop::now() + release_patience;; connection_.sleep(release_poll_interval)) {
      auto done = change();
      if (done || done.error().code != Code::try_again || net::Loop::now() >= until) return done;
    }
  }

  Result<void> drop(env::Meta& meta, const std::string& name) {
    return when_unused([&] { return sql::Databases{meta}.drop(name); });
  }

  Result<void> rename(env::Meta& meta, const std::string& from, const std::string& to) {
    return when_unused([&] { return sql::rename_database(meta, from, to); });
  }

  Result<void> fill(uint64_t number) {
    SavedMirror saved{connection_, number};
    const auto moment = saved.advance();
    auto stored = moment ? sql::SchemaStore{MetaOfDatabase{saved.view(), number}.get()}.load() : std::unexpected(moment.error());
    if (!stored) return std::unexpected(stored.error());
    Selected selected;
    selected.definitions = saved.definitions();
    selected.numbers = saved.numbers();
    selected.cluster = connection_.cluster();
    selected.at = selected.base = moment->at;
    selected.databases = {{unfinished_, number, without_owner(std::move(stored->schema))}};
    const bool is_embedded = std::ranges::all_of(connection_.client().options().oracles, &net::Address::is_local);
    const KeySource keys{"database " + request_.from, std::bind_front(&DatabaseCopy::walk, this, number, moment->at)};
    return restore_database(connection_, selected, keys, {.splits = !is_embedded, .has_same_roles = true});
  }

  static sql::Schema without_owner(sql::Schema schema) {
    if (!schema.access) return schema;
    sql::Access access = *schema.access;
    std::erase_if(access.owners, [](const sql::Owner& owner) { return owner.object == sql::the_database; });
    schema.access = std::make_shared<const sql::Access>(std::move(access));
    return schema;
  }

  Result<void> walk(uint64_t number, Timestamp at, const KeySource::Visit& visit, const KeySource::Pause& pause) {
    Position position{.to = at};
    size_t bytes = 0;
    const auto take = [&](env::KeyValue& pair) -> Result<void> {
      ++position.records;
      position.key = pair.key;
      bytes += pair.key.size() + pair.value.size();
      Record record{.key = std::move(pair.key), .ts = {}, .value = std::move(pair.value)};
      if (auto taken = visit(record, true); !taken || bytes < copied_bytes_between_pauses) return taken;
      bytes = 0;
      return proceeds_ ? pause(position) : proceeds_;
    };
    const env::KeySpan rows = span_of_tables((number << codec::database_id_bits) + 1, (number + 1) << codec::database_id_bits);
    for (const env::KeySpan& span : {span_of_markers(), rows})
      if (auto scanned = scan_keys(connection_, span, at, take); !scanned) return scanned;
    return proceeds_;
  }

  Connection& connection_;
  const CopyRequest& request_;
  const std::string unfinished_;  // the copy's name until it is complete
  Result<void> proceeds_;         // an error once it is cancelled
};

}  // namespace

Result<void> copy_database(net::Loop& loop, const client::ClusterOptions& cluster, client::Scheduler& caller,
                           const CopyRequest& request) {
  Connection connection{loop, cluster};
  DatabaseCopy copy{connection, request};
  Result<void> done;
  connection.spawn([&] { done = copy.run(); });
  for (net::Timer timer{loop}; connection.is_busy();) {
    const auto parking = std::make_shared<client::Scheduler::Parking>();
    timer.after(copy_poll_interval, [parking] { parking->wake(); });
    if (!caller.park(parking)) connection.stop();
    if (auto wanted = request.check_cancel(); !wanted) copy.cancel(std::move(wanted.error()));
  }
  return done;
}

}  // namespace ddb::backup
