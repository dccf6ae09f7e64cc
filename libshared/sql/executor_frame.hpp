// What a statement sets aside while something else runs within it (write/routines.hpp).
#pragma once

#include <optional>
#include <utility>

#include "sql/executor.hpp"

namespace ddb::sql {

/// Gives a variable another value until the end of the scope.
template <class T>
class Restore {
 public:
  Restore(T& variable, std::type_identity_t<T> value) : variable_{variable}, before_{std::exchange(variable, std::move(value))} {}
  ~Restore() { variable_ = std::move(before_); }
  Restore(const Restore&) = delete;
  Restore& operator=(const Restore&) = delete;

 private:
  T& variable_;
  T before_;
};

/// Tells of the beginning and the end of a change.
class PassTold {
 public:
  explicit PassTold(const std::function<void(TriggerPass)>& tell) : tell_{tell} {
    if (tell_) tell_(TriggerPass::begins);
  }
  ~PassTold() {
    if (tell_) tell_(TriggerPass::ends);
  }
  PassTold(const PassTold&) = delete;
  PassTold& operator=(const PassTold&) = delete;

 private:
  const std::function<void(TriggerPass)>& tell_;
};

/// While a query that may call functions is stepped: it keeps seeing the writes of this moment (RT1), and the schema stays.
class Executor::Reading {
 public:
  enum class Cursors : uint8_t { open, closed };  // closed: the schema need not stay yet
  Reading(Executor& executor, const Plan& plan, Cursors cursors = Cursors::open);
  ~Reading();
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;

 private:
  WriteBuffer& buffer_;
  Restore<bool> pins_, rests_;
  std::optional<WriteBuffer::Past> past_;
};

/// While something else reads, between two steps of a query. `sees_past`: it sees the same writes as that query.
class Executor::Aside {
 public:
  explicit Aside(Executor& executor, bool sees_past = false);
  ~Aside();
  Aside(const Aside&) = delete;
  Aside& operator=(const Aside&) = delete;

 private:
  WriteBuffer& buffer_;
  const WriteBuffer::Past* const past_;
  ReadTables::Suspended reads_;
};

/// P12: a foreign key holds at the commit, not only in the snapshot.
template <class Check>
Result<void> Executor::while_validating(const Check& check) {
  if (isolation == env::Isolation::serializable || std::exchange(validates_, true)) return check();
  txn_->validate_reads(true);
  const auto checked = check();
  txn_->validate_reads(locks_all_);
  validates_ = false;
  return checked;
}

}  // namespace ddb::sql
