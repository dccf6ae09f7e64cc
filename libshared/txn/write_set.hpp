// The write set has what a transaction commits, in memory and in a file, and knows how large that is and where it lies.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "proto/range.hpp"
#include "txn/options.hpp"
#include "txn/pieces.hpp"
#include "txn/steps.hpp"

namespace ddb::txn {

class WriteSet {
 public:
  /// `options` outlive it.
  explicit WriteSet(const Options& options) : options_{options} {}

  /// As Coordinator::attach().
  void attach(Spilled more) { spilled_ = std::move(more); }
  /// A11: decides whether the transaction makes room. `writes` are its own, without the marks of its locks.
  void judge_room(const std::vector<env::Write>& writes);
  /// Takes the writes, and orders them: by key if the commit may be large, otherwise with `contended` first (K15).
  void assign(std::vector<env::Write> writes, bool has_read_much, const Bytes& contended);
  /// P8: returns `request` with the writes in it. They stay available here, and are in memory once.
  std::shared_ptr<const proto::RangeRequestBody> put_into(proto::CommitRequest&& request);

  /// Returns the writes that are in memory; never null.
  const Writes& in_memory() const { return writes_; }
  const Spilled& spilled() const { return spilled_; }
  const Bytes& anchor() const { return writes_->front().key; }
  bool makes_room() const { return makes_room_; }
  bool fits_one_request() const;
  bool lies_in(const env::KeySpan& range) const;
  /// P13: returns the oldest of `oldest` and the timestamps at which written rows were read. Zero stands for none.
  Timestamp oldest_read(Timestamp oldest) const;
  /// Adds the keys at which a validation of the written rows can be cut.
  void add_steps(Steps& steps) const;

 private:
  const Options& options_;
  Writes writes_ = std::make_shared<const std::vector<env::Write>>();
  Spilled spilled_;
  bool makes_room_ = false;
  size_t bytes_ = 0;  // of the writes in memory
};

}  // namespace ddb::txn
