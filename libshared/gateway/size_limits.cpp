#include "gateway/size_limits.hpp"

#include <algorithm>
#include <optional>
#include <vector>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "env/spilled_writes.hpp"
#include "gateway/size_guard.hpp"
#include "gateway/size_meter.hpp"
#include "proto/meta_keys.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/parse/size_limit_error.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t limited_databases_max = 20'000;
constexpr size_t replaced_keys_per_read = 256;
constexpr Duration measurement_patience = std::chrono::seconds{6};  // a node turns requests away while many wait
constexpr Duration measurement_retry = std::chrono::milliseconds{200};
constexpr Duration refusal_note_interval = std::chrono::minutes{1};

bool is_key_of_table(BytesView key) {
  uint64_t table = 0;
  return codec::take_prefix_id(key, table) && table != codec::system_table;
}

/// About what a store keeps of a version, with its timestamp and checksum.
uint64_t version_bytes(BytesView key, BytesView value) { return key.size() + value.size() + 12; }

/// What a commit writes to tables.
class CommitSize {
 public:
  CommitSize(std::span<const env::Write> first, const env::SpilledWrites* spilled) : first_{first}, spilled_{spilled} {}

  /// Nullopt: it writes to no table.
  std::optional<uint64_t> database() const {
    const auto found = std::ranges::find_if(first_, is_key_of_table, &env::Write::key);
    if (found != first_.end()) return codec::database_of_key(found->key);
    if (spilled_ == nullptr || spilled_->batches.empty()) return {};
    return codec::database_of_key(spilled_->batches.back().first_key);
  }

  /// `yield` is called between spilled batches.
  Result<uint64_t> written(const std::function<Result<void>()>& yield) const {
    uint64_t bytes = 0;
    const auto done = for_each_batch([&](std::span<const env::Write> batch) {
      for (const env::Write& write : batch)
        if (write.kind != env::WriteKind::erase && is_key_of_table(write.key)) bytes += version_bytes(write.key, write.value);
      return spilled_ != nullptr ? yield() : Result<void>{};
    });
    return done ? Result<uint64_t>{bytes} : std::unexpected(done.error());
  }

  /// Subtracts the present values of the keys from `bytes`, and stops reading at zero.
  Result<uint64_t> growth(uint64_t bytes, env::Kv& kv) const {
    const auto done = for_each_batch([&](std::span<const env::Write> batch) -> Result<void> {
      for (auto next = batch.begin(); next != batch.end() && bytes > 0;) {
        std::vector<Bytes> keys;
        for (; next != batch.end() && keys.size() < replaced_keys_per_read; ++next)
          if (next->kind != env::WriteKind::insert && is_key_of_table(next->key)) keys.push_back(next->key);
        if (keys.empty()) break;
        const auto txn = kv.begin({.isolation = env::Isolation::snapshot});
        const auto values = txn ? (*txn)->get(keys) : std::unexpected(txn.error());
        if (!values) return std::unexpected(values.error());
        for (size_t i = 0; i < keys.size(); ++i)
          if (const auto& value = (*values)[i]) bytes -= std::min(bytes, version_bytes(keys[i], *value));
      }
      return {};
    });
    return done ? Result<uint64_t>{bytes} : std::unexpected(done.error());
  }

 private:
  Result<void> for_each_batch(const std::function<Result<void>(std::span<const env::Write>)>& visit) const {
    auto done = visit(first_);
    for (size_t i = 0; done && spilled_ != nullptr && i < spilled_->batches.size(); ++i) {
      const auto batch = spilled_->read(i);
      done = batch ? visit(*batch) : std::unexpected(batch.error());
    }
    return done;
  }

  const std::span<const env::Write> first_;
  const env::SpilledWrites* const spilled_;
};

}  // namespace

struct SizeLimits::Limited {
  SizeGuard guard;
  Instant next_note{};
};

Result<client::WriteGate::Ticket> SizeLimits::admit(std::span<const env::Write> writes, const env::SpilledWrites* spilled) {
  const CommitSize commit{writes, spilled};
  const auto database = commit.database();
  const auto limited = database ? find(*database) : nullptr;
  if (!limited) return nullptr;
  const auto written = commit.written([this] { return client::AdminClient{cluster_, scheduler_}.pause({}); });
  if (!written) return std::unexpected(written.error());
  client::KvClient kv{cluster_, scheduler_};
  auto ticket = limited->guard.admit(*written, [&] { return commit.growth(*written, kv); });
  if (!ticket && sql::is_size_limit_error(ticket.error())) note_refusal(*database, *limited);
  return ticket;
}

/// Null: the database has no limit.
std::shared_ptr<SizeLimits::Limited> SizeLimits::find(uint64_t database) {
  const uint64_t limit = limit_of_(database);
  if (const auto known = limited_.find(database); known != limited_.end()) {
    if (known->second->guard.limit() == limit) return known->second;
    limited_.erase(known);
  }
  if (limit == 0) return nullptr;
  if (limited_.size() == limited_databases_max) limited_.erase(limited_.begin());
  SizeGuard::World world{.measure = [this, database] { return measure(database); },
                         .pause = [this](Duration time) { return client::AdminClient{cluster_, scheduler_}.pause(time); }};
  return limited_[database] = std::make_shared<Limited>(Limited{.guard = {limit, std::move(world)}});
}

Result<uint64_t> SizeLimits::measure(uint64_t database) {
  const Instant until = net::Loop::now() + measurement_patience;
  do {
    const auto sizes = SizeMeter{cluster_, scheduler_}.measure({&database, 1});
    if (!sizes) return std::unexpected(sizes.error());
    if (sizes->front()) return *sizes->front();
  } while (net::Loop::now() < until && client::AdminClient{cluster_, scheduler_}.pause(measurement_retry));
  return fail(Code::unavailable, "the database may have reached its size limit, and its nodes do not tell its size",
              "see ddb-status");
}

/// `ddb-status check` measures only the databases with such a note.
void SizeLimits::note_refusal(uint64_t database, Limited& limited) {
  if (net::Loop::now() < limited.next_note) return;
  limited.next_note = net::Loop::now() + refusal_note_interval;
  client::AdminClient admin{cluster_, scheduler_};
  if (const auto now = admin.time())
    (void)admin.meta().txn({}, {{sql::size_refused_prefix + proto::meta_id(database), codec::encode(now->millis()), {}, {}}});
}

}  // namespace ddb::gateway
