// Transactions that a client gives a name: each commits at most once, and its outcome can be asked for (V6).
//
// A name's marker is a key beside the tables. The transaction writes it with what it writes; who asks for the outcome and
// finds no marker writes one that says aborted. Of two that have found none only one commits, so that:
//
//   no marker --the transaction commits--> committed
//       '-----outcome()------------------> aborted, and the transaction, wherever it is, can no longer commit
//
// A marker stays until forget(). Each database has its own names:
//
//   key (system_table, transaction_names, name, database)   the outcome in that database
//   key (system_table, transaction_names, name)             the *shared* marker: the outcome in every database that has none of its own
//
// Releases before 0.4.0 know only shared markers. So that they do not apply a name again, a database's marker comes with a shared one that
// is flagged as an *echo*, and means nothing to later releases.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "env/kv.hpp"

namespace ddb::sql {

constexpr size_t txn_name_bytes_max = 128;

enum class TxnOutcome : uint8_t { committed = 1, aborted = 2 };  // on disk: never reuse

std::string_view name_of(TxnOutcome outcome);  // committed, aborted

struct KnownOutcome {
  TxnOutcome outcome = TxnOutcome::committed;
  Timestamp since;  // a little before it was decided
};

/// usage: empty, or longer than txn_name_bytes_max.
Result<void> check_txn_name(std::string_view name);

struct NameLookup {
  std::optional<KnownOutcome> known;  // nullopt: nothing is decided
  Timestamp read_ts;                  // when that was so
};
// The errors of these: of env::KvTxn. Names were checked.

/// The key of its shared marker, which the calls with a plain name are about.
Bytes outcome_key(std::string_view name);
/// What a transaction writes to be committed under the name, once: exists, if it has an outcome already.
env::Write committed_marker(std::string_view name, Timestamp since);
/// `refusal`, of a commit with that marker, says so.
bool has_outcome(const Error& refusal, std::string_view name);

/// Changes nothing. `at`: reads as of then; zero: as of now.
Result<NameLookup> find_outcome(env::Kv& kv, std::string_view name, Timestamp at = {});
/// The same as `txn` reads it, which commits only if nothing has changed there meanwhile, forgotten outcomes included.
Result<NameLookup> watch_outcome(env::KvTxn& txn, std::string_view name);
/// Decides, where nothing was: aborted.
Result<KnownOutcome> settle_outcome(env::Kv& kv, std::string_view name);
/// From now on the name is as if it had never been used.
Result<void> forget_outcome(env::Kv& kv, std::string_view name);

/// A client's name for a transaction.
struct TxnName {
  std::string name;
  std::optional<uint64_t> database{};  // its number, zero for the main one; nullopt: all databases
};
Bytes outcome_key(const TxnName& name);
/// The inverse of outcome_key(); nullopt: the key is no marker's.
std::optional<TxnName> name_of_marker(BytesView key);
/// Whether this value of a marker is an echo.
bool is_echo(BytesView value);

/// Changes nothing. In all databases, a name is committed if it is in any.
Result<NameLookup> find_outcome(env::Kv& kv, const TxnName& name);
/// Decides, where nothing was: aborted.
Result<KnownOutcome> settle_outcome(env::Kv& kv, const TxnName& name);
/// Removes the markers that apply to the name, also a shared one.
Result<void> forget_outcome(env::Kv& kv, const TxnName& name);

/// A key space whose transactions that write all commit under one name: so at most one of them does.
class NamedKv final : public env::Kv {
 public:
  /// `kv` must outlive it. `since`: see KnownOutcome. `database`: its number.
  NamedKv(env::Kv& kv, std::string_view name, Timestamp since, uint64_t database = 0);

  /// Errors of its commit: of env::KvTxn, and refused: the name has an outcome already, and nothing was done.
  Result<std::unique_ptr<env::KvTxn>> begin(const env::TxnOptions& options) override;
  std::unique_ptr<env::KvLoad> load() override { return kv_.load(); }
  Result<Timestamp> now() override { return kv_.now(); }
  Result<std::vector<env::RangePlace>> places(const env::KeySpan& span) override { return kv_.places(span); }

  /// Nothing is left to do under the name: it counts as committed, if no transaction was worth a commit.
  Result<void> finish();
  bool committed() const { return committed_; }
  const std::string& name() const { return name_.name; }
  /// As find_outcome() of its name.
  Result<NameLookup> outcome() const { return find_outcome(kv_, name_); }

 private:
  class Txn;
  Result<Timestamp> commit(env::KvTxn& txn, std::vector<env::Write> writes);

  env::Kv& kv_;
  const TxnName name_;
  const Timestamp since_;
  bool committed_ = false;
};

}  // namespace ddb::sql
