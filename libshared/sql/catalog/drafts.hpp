// What transactions are about to add to the schema: the ids that they have for it, and how one commits.
//
//   metadata key      value
//   draft/<id>        DraftRecord, from the transaction's first CREATE, ALTER or DROP to its end
//
// Rows of the tables that a transaction makes are written before it commits, to keys that nobody else knows. When it ends without,
// or its gateway does, the stores clear them.
//
// Definitions alone commit by one compare-and-set. With rows of tables that others know, too:
//
//   schema/version says who is committing --rows, and the outcome's marker (named_txn.hpp)--> definitions are published
//
// SC4. While somebody is committing, nobody else changes the schema; who finds it so for long settles the outcome by the marker. The
//      rows' transaction has read its marker before it is announced: who was given up meanwhile, be he ever so late, finds that what he
//      has read has changed. Else his rows would come when the definitions are dropped, and the marker is forgotten.
// SC12. No reader sees half of a transaction. It is announced as a schema version of its own, and its rows commit once every living gateway
//      has that. Until a gateway knows the outcome, a statement that the definitions may concern (in_doubt_schema.hpp) looks for the marker as of its
//      read timestamp, and uses them if it is there. Otherwise a client that has seen a row would be told that its table does not exist.
//      A transaction without such rows is announced, too, if it takes tables away from those who write them (frozen_tables.hpp).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sql/catalog/gateway_schema.hpp"
#include "sql/catalog/session_defaults.hpp"
#include "sql/schema/in_doubt_schema.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema/shadows.hpp"

namespace ddb::sql {

/// A draft outlives its gateway while its key also exists with this prefix: a restore may continue it (J24).
inline constexpr BytesView kept_draft_prefix = "restore/";

/// Ids of schema objects, [first, end).
struct IdBlock {
  uint64_t first = 0;
  uint64_t end = 0;

  bool contains(uint64_t id) const { return id >= first && id < end; }
  bool operator==(const IdBlock&) const = default;
  static constexpr auto fields() { return FieldList<&IdBlock::first, &IdBlock::end>{}; }
};

struct DraftRecord {
  LeaseId gateway;  // whose transaction it is
  std::vector<IdBlock> ids;
  // While it is being committed:
  SchemaChanges changes{};
  std::vector<env::KeySpan> dropped{};
  std::vector<Access> access{};            // roles' rights after it; empty: they do not change
  std::vector<env::MetaOp> access_keys{};  // instead of `access`, if that is stored split: the keys that change
  std::vector<DefaultsEdit> defaults{};    // only in the main database

  static constexpr auto fields() {
    return FieldList<&DraftRecord::gateway, &DraftRecord::ids, &DraftRecord::changes, &DraftRecord::dropped, &DraftRecord::access,
                     &DraftRecord::access_keys, &DraftRecord::defaults>{};
  }
};

/// Returns the version that follows `announced` if the rows of the committing draft commit. bad_data: the record is damaged.
Result<Schema> committed_schema(const Schema& announced, const DraftRecord& record);

/// One transaction's record, as its gateway knows it. Without ids: there is none.
struct DraftTicket {
  DraftRecord record;
  Revision seen;  // of the record

  bool owns(uint64_t id) const;
  Bytes key() const;  // in the metadata
  /// Of the marker that its rows are committed with.
  std::string name() const { return name_of(key()); }
  static std::string name_of(BytesView key);
};

/// conflict: what a transaction hears whose gateway was not heard of for too long.
std::unexpected<Error> out_of_touch();

/// Thread-safe.
class Drafts {
 public:
  Drafts(env::Meta& meta, env::Kv& kv, GatewaySchema& gateway, std::function<void(Duration)> sleep)
      : meta_{meta}, kv_{kv}, gateway_{gateway}, sleep_{std::move(sleep)} {}

  Shadows& shadows() { return shadows_; }
  GatewaySchema& gateway() { return gateway_; }

  /// `count` ids more, one after the other.
  Result<IdBlock> reserve(DraftTicket& ticket, uint64_t count);
  /// The transaction has not happened. `wrote`: there may be rows under its ids.
  Result<void> discard(const DraftTicket& ticket, uint64_t next_id, bool wrote);
  /// Does the same for gateways that are gone.
  Result<void> sweep();

  /// The schema, when nobody is committing (SC4), and every living gateway is at it (SC1).
  Result<StoredSchema> settled();

  /// Publishes `after`, of definitions alone. False: another change came first.
  Result<bool> publish(const DraftTicket& ticket, const StoredSchema& before, const Schema& after,
                       const std::vector<env::KeySpan>& dropped);
  /// Announces this transaction by the next version; `after` is the one that follows it. False: another change came first.
  Result<bool> prepare(DraftTicket& ticket, const StoredSchema& before, const Schema& after,
                       const std::vector<env::KeySpan>& dropped);
  /// After prepare(), once the marker says whether the rows are committed: publishes the definitions, or lets go of them. Whoever
  /// does it, it is done once. An error: whoever changes the schema next does it.
  Result<void> finish(const DraftTicket& ticket, bool committed);

  // SC12:

  /// The announced transaction whose outcome this gateway does not know; nullptr: there is none.
  std::shared_ptr<const InDoubtSchema> doubt();
  /// Whether it may have committed at or before `at`; zero: before now. If so, this gateway has the newest schema afterwards.
  Result<bool> came(const InDoubtSchema& doubt, Timestamp at);
  /// Until this gateway knows the outcome of the transaction that is announced now. One that takes long is settled (SC4).
  Result<void> await_outcome();

 private:
  Result<StoredSchema> newest_in_turn();
  Result<void> settle(const StoredSchema& now);
  Result<bool> define(const DraftTicket& ticket, const StoredSchema& now);
  Result<bool> let_go(const DraftTicket& ticket, const StoredSchema& now);
  Result<bool> not_swept(const DraftTicket& ticket);
  Result<bool> prepared_after_all(DraftTicket& ticket, DraftTicket next);
  env::MetaOp erase(const DraftTicket& ticket) const;

  env::Meta& meta_;
  env::Kv& kv_;
  GatewaySchema& gateway_;
  std::function<void(Duration)> sleep_;
  Shadows shadows_;
  std::mutex mutex_;
  std::shared_ptr<const InDoubtSchema> doubt_;  // the last one
};

}  // namespace ddb::sql
