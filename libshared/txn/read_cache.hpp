// A gateway's cache of reads from rarely written ranges, and the leases that keep it valid (E5, E6 in ../replica/README.md).
#pragma once

#include <map>
#include <optional>

#include "proto/range.hpp"

namespace ddb::txn {

/// Shared by the transactions of one thread. A lease is a fact about timestamps, so no clock is involved, and forgetting is safe.
class ReadCache {
 public:
  /// When the replies take more than `bytes_max`, all are dropped.
  explicit ReadCache(size_t bytes_max = 32 << 20) : bytes_max_{bytes_max} {}

  /// Whether the range of `key` has granted a lease lately, which may have expired.
  bool knows(BytesView key) const { return lease_of(key) != nullptr; }
  /// The highest timestamp up to which `span` is known to stay as it is at `since`; zero: nothing is known.
  Timestamp unchanged_until(const env::KeySpan& span, Timestamp since) const;

  /// The reply to a request for the range of `key`. Nullopt: it has to be sent, perhaps only to renew the lease.
  std::optional<proto::ReadReply> find(BytesView key, const proto::ReadRequest& request);
  /// To be called with every reply from a range.
  void learn(BytesView key, const proto::ReadRequest& request, const proto::ReadReply& reply);

 private:
  struct Range {
    proto::ReadLease lease;
    Timestamp renew_at{};              // the first read from then on is sent
    std::map<Bytes, Bytes> replies{};  // by request, both encoded
    size_t bytes = 0;
  };

  const proto::ReadLease* lease_of(BytesView key) const;
  Range* add_lease(const proto::ReadLease& lease);
  void forget(const env::KeySpan& span);

  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::map<Bytes, Range, std::less<>> ranges_;  // by start; disjoint
};

}  // namespace ddb::txn
