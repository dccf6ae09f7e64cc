// Frames over one TCP connection; and how connections come about.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "net/address.hpp"
#include "net/loop.hpp"
#include "proto/peer_role.hpp"
#include "proto/wire.hpp"

namespace ddb::net {

class Keys;

struct ConnectionOptions {
  bool framed = true;  // false: a plain stream, for other protocols: pieces come and go as they are
  uint32_t frame_bytes_max = proto::frame_bytes_max;
  /// A peer that leaves more than this unread is disconnected at the next send(): so memory is bounded by this
  /// and one frame.
  size_t output_bytes_max = 64 << 20;
  /// A peer whose machine acknowledges nothing for so long is gone: nobody else would say so.
  Duration silence_max = std::chrono::seconds{60};
  /// The same while it was sent something, and up to a quarter more.
  Duration unanswered_max = std::chrono::seconds{60};
  std::shared_ptr<Keys> keys{};  // by which it is encrypted; null: Keys::in_use()
  /// FW3: called when the connection is found waiting for a lost packet. It must leave the connection alone. May be empty.
  std::function<void()> stalled{};
};

/// TCP_NODELAY; what is sent in one turn of the loop leaves in one system call.
/// Callbacks come from the loop, never from within a call to this object; none after close(). They may do
/// anything to the connection, destroy it included.
class Connection {
 public:
  struct Events {
    std::function<void(BytesView payload)> frame;      // `payload` lives until the callback returns; of a stream, a piece
    std::function<void(const Error& reason)> closed;   // once; unavailable: broken, bad_data: garbage arrived,
                                                       // try_again: the peer does not read
    std::function<void(proto::Packet&&)> packet{};     // in place of `frame`, if it is in_process()
  };
  struct Impl;

  explicit Connection(std::shared_ptr<Impl> impl);  // made by Listener and Dialer
  ~Connection();  // closes, unless finish() was called
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Starts reading. To be called once; what arrived before waits.
  void start(Events events);

  /// While paused nothing more is read, so that the peer waits: for those who cannot keep up. What has been read already
  /// may still come, as frames. Broken connections are noticed late.
  void pause(bool paused);

  /// Queues one frame, or a stream's next bytes; without effect once closed. The payload must not be empty nor over frame_bytes_max.
  void send(BytesView payload);
  /// The same of a whole frame (codec::make_frame), which is not copied if it is large.
  void send_frame(Bytes frame);

  /// Both ends are on one loop (ListenOptions::in_process). It carries no frames then, but packets, which are neither encoded nor copied.
  bool in_process() const;
  void send_packet(proto::Packet&& packet);

  /// Closes now; what is queued is lost. Callbacks are dropped.
  void close();
  /// Sends what is queued (for at most 2 s), then closes. Callbacks are dropped.
  void finish();

  bool open() const;
  size_t output_bytes() const;      // queued, not yet taken by the kernel: for senders that pace themselves
  const std::string& peer() const;  // "host:port"
  Address own_address() const;      // of this end

  bool encrypted() const;
  /// By the certificate that the peer has shown; nullopt: it has shown none.
  const std::optional<proto::PeerIdentity>& party() const;
  /// Whose process has connected to a local socket, by the system's word; empty: it cannot be told.
  std::string local_user() const;
  /// What SCRAM binds a log-in to: a hash of the server's certificate (RFC 5929, tls-server-end-point); empty: not encrypted.
  Bytes binding() const;

  /// Frames above that are garbage from now on: those of somebody who has yet to prove himself (SE5).
  void limit_frames(uint32_t bytes_max);

 private:
  friend class Beginning;
  std::shared_ptr<Impl> impl_;
};

using ConnectionPtr = std::shared_ptr<Connection>;

/// How clients begin.
enum class Opening : uint8_t {
  straight,  // with what they have to say, or with TLS
  asking,    // PostgreSQL's: they ask first whether there is TLS. Those who show no certificate are let in as well
};

class SharedPort;

struct ListenOptions {
  bool insecure = false;  // takes unencrypted connections of other machines, and speaks to such (Keys::allow_plain)
  ConnectionOptions connection{};
  Opening opening = Opening::straight;
  std::function<void(const std::string& line)> refused{};  // hears who was not let in, and why
  bool in_process = false;  // of a local socket: dialers of the same loop get a connection that needs no system calls
  std::shared_ptr<SharedPort> shared{};  // with listeners of other threads; null: the port is this one's alone
};

/// Accepts until destroyed. With keys nobody is let in before he has proven himself, or is found to be on this machine (SE1); those who
/// have yet to are few, have ten seconds, and give way to later ones (SE5).
class Listener {
 public:
  /// Port 0: the kernel chooses; see address().
  /// refused: not loopback, without keys or `insecure`; or not permitted. cannot_create: port in use, unknown host.
  static Result<std::unique_ptr<Listener>> open(Loop& loop, const Address& address, const ListenOptions& options,
                                                std::function<void(ConnectionPtr)> accepted);
  ~Listener();
  const Address& address() const;  // with the real port

  struct Impl;

 private:
  explicit Listener(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

/// One attempt to connect; destruction abandons it.
class Dialer {
 public:
  /// `done` is called once, from the loop. unavailable: names the address and the reason; refused: whoever is there has no certificate
  /// that counts.
  Dialer(Loop& loop, const Address& address, Duration timeout, const ConnectionOptions& options,
         std::function<void(Result<ConnectionPtr>)> done);
  ~Dialer();
  Dialer(Dialer&&) noexcept;
  Dialer& operator=(Dialer&&) noexcept;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::net
