// The keys that a request has come by, whatever it made of them.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "env/random.hpp"

namespace ddb::mvcc {

class Passed {
 public:
  /// Without `chance` keys are counted, and none is kept.
  void begin(Random* chance) { chance_ = chance, count_ = 0; }
  /// False: note() does not look at the key.
  bool keeps_keys() const { return chance_ != nullptr; }
  void note(const Bytes& key) {
    ++count_;
    if (chance_ == nullptr) return;
    if (count_ == 1 || key < first_) first_ = key;
    if (count_ == 1 || key > last_) last_ = key;
    if (chance_->below(count_) == 0) drawn_ = key;
  }

  uint64_t count() const { return count_; }
  // Of at least one.
  const Bytes& first() const { return first_; }
  const Bytes& last() const { return last_; }
  const Bytes& drawn() const { return drawn_; }  // any of them, each as likely as the others

 private:
  Random* chance_ = nullptr;
  uint64_t count_ = 0;
  Bytes first_;
  Bytes last_;
  Bytes drawn_;
};

}  // namespace ddb::mvcc
