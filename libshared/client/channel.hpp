// Requests and their replies, to one process.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "net/link.hpp"

namespace ddb::client {

/// What asynchronous calls of this layer end with: called once, from the loop, unless the object that it was
/// given to is destroyed first.
template <class T>
using Done = std::move_only_function<void(Result<T>&&)>;

/// OV9: called whenever a node says that the request waits for its disk. Returns until when the answer is awaited, at least.
using Extend = std::function<Instant()>;

struct ChannelOptions {
  net::PeerLinkOptions link{};
  size_t waiting_max = 65'536;  // requests without an answer; more get try_again
};

/// Keeps one PeerLink and tells replies apart. Requests that are made while it is down leave once it is up.
/// If its owner offers forwarders, requests go through one of them while the direct link is broken (FW1).
/// Errors of requests: unavailable (never sent), unknown_outcome (sent, and no answer), refused or bad_data (a process
/// of another cluster or version), try_again, too_long (a frame cannot hold it).
class Channel {
 public:
  using Stream = std::function<void(Result<Bytes>)>;  // many replies; an error is the last

  Channel(net::Loop& loop, const net::Identity& identity, const net::Address& address,
          std::function<void(const proto::Hello&)> up = {}, const ChannelOptions& options = {});
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  /// Calls back with the body of the reply, or an error after `timeout`, unless `extend` puts that off. A process from which nothing
  /// was heard all that time is hung: the connection is given up, and other requests on it fail as well.
  void request(RangeId range, Bytes body, Duration timeout, Done<Bytes> done, proto::Errand errand = proto::Errand::goes_on,
               proto::Queueing queueing = {}, Extend extend = {}, proto::Urgency urgency = proto::Urgency::now);
  /// P21: requests wait for company, so the next one will share their message.
  bool has_open_batch() const;
  /// The process's proto::Hello::level; nullopt: it has never answered.
  std::optional<uint32_t> level() const;

  /// A request with many replies. No time limit. Returns its id, for cancel() and WatchCancelRequest.
  uint64_t open_stream(RangeId range, Bytes body, Stream stream);
  /// Forgets a stream; no more calls.
  void cancel(uint64_t id);

  /// As net::PeerLink.
  void expect_gateway();

  /// Whether the direct link is impaired, and no forwarder is in use or being looked for.
  bool wants_forwarders(Instant now) const;
  /// Allows one search for a forwarder. `forwarders` is called later, and only if the direct link stays impaired.
  void offer_forwarders(std::function<std::vector<net::Address>()> forwarders);
  /// Of the direct link; nullopt: it has none.
  std::optional<proto::LinkFault> link_fault() const;

  /// Directly or through a forwarder.
  bool up() const;
  /// False from when it broke, could not be made or was given up as hung, until it is up again.
  bool responsive() const;
  /// OV9: the node has said in the last seconds that requests wait for the disk of `node`; zero: for its own.
  bool has_slow_disk(NodeId node = {}) const;
  /// Why one side refused the last connection, such as a certificate; nullopt: neither did.
  const std::optional<Error>& refusal() const;
  /// Nobody waits for anything from it.
  bool idle() const;
  size_t waiting() const;  // so many requests do
  const net::Address& address() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::client
