// How long a server takes to answer, by kind of request: from the arrival of a request to its first reply.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "net/metrics.hpp"
#include "proto/permission.hpp"
#include "replica/store.hpp"

namespace ddb::server {

/// The name of a request's kind, by its first bytes.
std::string_view request_kind(proto::Asked whom, const proto::ClientRequest& request);

/// It reads only the first bytes of requests and replies.
class RequestTimes {
 public:
  explicit RequestTimes(proto::Asked whom) : whom_{whom} {}

  void arrived(replica::ConnectionId from, const proto::ClientRequest& request, Instant now);
  void answered(const replica::StoreReply& reply, Instant now);
  void closed(replica::ConnectionId connection) { open_.erase(connection); }

  void add_to(net::Exposition& out) const;

 private:
  static constexpr size_t kinds_max = 32;
  static constexpr size_t open_max = 4096;  // of one connection; beyond, the oldest request is not counted

  struct Open {
    uint64_t request = 0;
    Instant since;
    size_t kind = 0;
  };
  struct Kind {
    net::Histogram times;
    uint64_t errors = 0;
    bool seen = false;
  };

  const proto::Asked whom_;
  std::map<replica::ConnectionId, std::vector<Open>> open_;  // oldest first
  std::array<Kind, kinds_max> kinds_{};
};

}  // namespace ddb::server
