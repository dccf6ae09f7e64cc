// The replicated side of a range: how each command changes it. Depends on state and command alone (A4).
#pragma once

#include <cstdint>
#include <tuple>

#include "env/state.hpp"
#include "mvcc/version.hpp"
#include "proto/admin.hpp"
#include "proto/raft.hpp"
#include "range/data_command.hpp"
#include "range/transaction_record.hpp"
#include "replica/data_record.hpp"

namespace ddb::range {

class DataState {
 public:
  const replica::DataRecord& record() const { return record_; }

  /// The record as it is in the state; a range that never wrote one has an empty one.
  void load(env::State& state, RangeId range);

  /// False: the command was meant for another epoch (D2), or for a range that is not frozen (M1): it changes nothing.
  bool takes(const DataCommand& command, const proto::RangeDescriptor& descriptor) const;
  /// Applies the command of the entry at `at`; false: as takes().
  bool apply(const proto::Base& at, const DataCommand& command, const proto::RangeDescriptor& descriptor, env::State& state,
             env::WriteBatch& out);

  /// Replicas that are no more are not damaged any more either (H1).
  void forget_absent(const proto::RangeDescriptor& descriptor, env::WriteBatch& out);

 private:
  void write(const CommitCommand& command, env::WriteBatch& out);
  void write(const ThresholdCommand& command);
  void write(const CollectCommand& command, env::State& state, env::WriteBatch& out);
  void write(const EraseSpanCommand& command, const env::KeySpan& range, env::State& state, env::WriteBatch& out);
  void write(const PrepareCommand& command, env::State& state, env::WriteBatch& out);
  void write(const DecideCommand& command, env::State& state, env::WriteBatch& out);
  void write(const ForgetCommand& command, env::State& state, env::WriteBatch& out);
  void resolve(const proto::Attempt& attempt, std::optional<Timestamp> commit_ts, const std::vector<Bytes>& keys,
               env::State& state, env::WriteBatch& out, const Bytes* inline_anchor = nullptr, const Bytes* staging_at = nullptr);
  void write(const ResolveCommand& command, env::State& state, env::WriteBatch& out);
  void write_rider(const CommandBody& rider, env::State& state, env::WriteBatch& out);
  void put_receipt(const Bytes& key, const TransactionRecord& receipt, env::State& state, env::WriteBatch& out);
  void write_locks(const PrepareCommand& command, env::WriteBatch& out);
  void write_tentative(const PrepareCommand& command, env::WriteBatch& out);
  void decide_tentative(const proto::Attempt& decided, std::optional<Timestamp> commit_ts, env::State& state, env::WriteBatch& out);
  std::optional<Bytes> discard(const mvcc::Tentative& entry, env::State& state, env::WriteBatch& out);
  void count_rows(int64_t more);
  void put_version(BytesView key, const mvcc::Version& version, env::KeyValue& room, env::WriteBatch& out);
  void put_record(const Bytes& key, std::optional<BytesView> old, const TransactionRecord& record, env::WriteBatch& out);
  void write(const SplitCommand& command, const proto::RangeDescriptor& before, env::State& state, env::WriteBatch& out);
  void write(LogIndex index, const CheckCommand& command);
  void write(const AbsorbCommand& command, env::State& state, env::WriteBatch& out);
  void write(const VerdictCommand& command);
  void put(BytesView key, BytesView value, env::WriteBatch& out);
  void erase(const env::KeyValue& row, env::WriteBatch& out);
  void erase(env::Table table, uint64_t& count, const Bytes& key, BytesView value, env::WriteBatch& out);

  replica::DataRecord record_;
  uint32_t level_ = 0;  // of the command that is being applied (UP2)
};

}  // namespace ddb::range
