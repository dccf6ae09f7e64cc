// Recognizes an attempt's locks without decoding them fully, because a large transaction has very many.
#pragma once

#include "codec/archive.hpp"
#include "mvcc/lock.hpp"

namespace ddb::mvcc {

/// Damage is for others to find.
class LockMark {
 public:
  explicit LockMark(const Writer& attempt) : begins_{codec::encode(attempt)} {}

  /// As encode_lock() begins: the fields of a Lock are few enough for a header of one byte.
  bool is_on(BytesView stored) const {
    static_assert(Lock::fields().size < 16);
    return !stored.empty() && stored.substr(1).starts_with(begins_);
  }

 private:
  const Bytes begins_;
};

}  // namespace ddb::mvcc
