#include "lone_queries.hpp"

#include <algorithm>

#include "codec/archive.hpp"

namespace sim {

namespace {

struct LedgerEntry {
  int64_t balance = 0;
  uint64_t stamp = 0;

  static constexpr auto fields() { return ddb::FieldList<&LedgerEntry::balance, &LedgerEntry::stamp>{}; }
};

LedgerEntry ledger_entry(const std::optional<ddb::Bytes>& value) {
  return value ? ddb::codec::decode<LedgerEntry>(*value).value() : LedgerEntry{};
}

class LedgerClient final : public Loop {
 public:
  LedgerClient(std::unique_ptr<Client> client, Ledger& ledger, bool writes)
      : Loop{std::move(client), {.pause_max = writes ? 200ms : 20ms}}, ledger_{ledger}, writes_{writes} {}

 private:
  void operate() override {
    client().begin();
    writes_ ? transfer() : query();
  }

  /// Under snapshot isolation, only P3 keeps an update from being lost.
  void transfer() {
    const size_t from = world().random().below(Ledger::keys.size());
    const size_t to = (from + 1 + world().random().below(Ledger::keys.size() - 1)) % Ledger::keys.size();
    const std::vector<ddb::Bytes> keys{Ledger::keys[from], Ledger::keys[to]};
    client().isolate(world().chance(0.5) ? ddb::env::Isolation::snapshot : ddb::env::Isolation::serializable);
    client().read(keys, [this, keys](const ddb::Result<Client::Values>& values) {
      if (!values) return done(false);
      world().after(world().between(0ms, 80ms), [this, keys, rows = *values] { write(keys, rows); });
    });
  }

  void write(const std::vector<ddb::Bytes>& keys, const Client::Values& rows) {
    std::vector<ddb::env::Write> writes;
    for (size_t i = 0; i < keys.size(); ++i) {
      const LedgerEntry entry{ledger_entry(rows[i]).balance + (i == 0 ? -1 : 1), ++ledger_.stamps};
      writes.push_back({ddb::env::WriteKind::put, keys[i], ddb::codec::encode(entry)});
    }
    commit(std::move(writes), [this, keys, rows](const ddb::Result<ddb::Timestamp>& outcome) {
      for (size_t i = 0; outcome && i < keys.size(); ++i) {
        const uint64_t stamp = ledger_entry(rows[i]).stamp;
        require(ledger_.rows[keys[i]].replaced_at.emplace(stamp, *outcome).second, "two transfers have overwritten the same row");
        check_order(ledger_.rows[keys[i]], stamp);
      }
      done(outcome.has_value());
    });
  }

  /// Most read one row: the floors that wide ones raise would hide a missing open floor.
  void query() {
    acknowledged_ = world().acknowledged;
    client().read_current();
    const ddb::Bytes key = Ledger::keys[1 + world().random().below(Ledger::keys.size() - 1)];
    if (world().chance(0.8)) return add_up({key, key + "z"}, [this](int64_t) { done(true); });
    add_up({"q0", key}, [this, key](int64_t first) {
      world().after(world().between(0ms, 150ms), [this, key, first] {
        add_up({key, "qz"}, [this, first](int64_t second) {
          require(first + second == 0, "a lone query has seen half of a transfer");
          done(true);
        });
      });
    });
  }

  void add_up(const ddb::env::KeySpan& span, const std::function<void(int64_t)>& then) {
    client().scan(span, [this, then](const ddb::Result<std::vector<ddb::env::KeyValue>>& rows) {
      if (!rows) return done(false);
      int64_t sum = 0;
      for (const auto& [key, value] : *rows) {
        const LedgerEntry entry = ledger_entry(value);
        Ledger::Row& row = ledger_.rows[key];
        sum += entry.balance;
        row.seen_after[entry.stamp] = std::max(row.seen_after[entry.stamp], acknowledged_);
        check_order(row, entry.stamp);
      }
      then(sum);
    });
  }

  /// A query comes after all that was acknowledged before it, and before the writes that it has not seen.
  void check_order(Ledger::Row& row, uint64_t stamp) {
    const auto replaced = row.replaced_at.find(stamp);
    require(replaced == row.replaced_at.end() || replaced->second > row.seen_after[stamp] || !client().is_in_real_time(),
            "a lone query has missed a write at or below a commit that had ended before it began (P20)");
  }

  Ledger& ledger_;
  const bool writes_;
  ddb::Timestamp acknowledged_;  // when the query began
};

}  // namespace

std::unique_ptr<Workload> make_ledger_client(std::unique_ptr<Client> client, Ledger& ledger, bool writes) {
  client->isolate(ddb::env::Isolation::serializable);
  return std::make_unique<LedgerClient>(std::move(client), ledger, writes);
}

}  // namespace sim
