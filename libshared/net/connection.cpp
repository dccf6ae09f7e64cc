#include "net/connection.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pwd.h>
#include <span>
#include <sys/ioctl.h>

#include "base/assert.hpp"
#include "codec/frame.hpp"
#include "net/input_watch.hpp"
#include "net/keys.hpp"
#include "net/output.hpp"
#include "net/send_ring.hpp"
#include "net/socket.hpp"

namespace ddb::net {

namespace {

constexpr Duration finish_timeout = std::chrono::seconds{2};
constexpr size_t stream_piece_max = 64 << 10;
constexpr size_t first_bytes_max = 8;
constexpr Duration first_bytes_pause = std::chrono::milliseconds{20};
constexpr int first_bytes_looks = 10;

/// Asks the peer's kernel whether it is still there while nothing is sent; see also watch_answers().
void keep_alive(Stream::socket& socket, Duration silence_max) {
  const auto set = [&](int level, int name, int value) {
    (void)::setsockopt(socket.native_handle(), level, name, &value, sizeof value);  // a local socket has none of these
  };
  const auto seconds = static_cast<int>(std::chrono::ceil<std::chrono::seconds>(silence_max).count());
  const int probes = std::clamp(seconds / 2, 2, 10);  // many, so that a few lost packets do not end it
  set(IPPROTO_TCP, TCP_KEEPIDLE, std::max(1, seconds / 2));
  set(IPPROTO_TCP, TCP_KEEPINTVL, std::max(1, seconds / 2 / probes));
  set(IPPROTO_TCP, TCP_KEEPCNT, probes);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
}

/// Whether an acknowledgement is overdue. The kernel of a busy or stopped process still sends it, at most 40 ms or a round trip late.
bool is_overdue(const tcp_info& info) {
  constexpr Duration delay_max = std::chrono::milliseconds{100};
  const Duration quiet = std::chrono::milliseconds{std::min(info.tcpi_last_data_sent, info.tcpi_last_ack_recv)};
  return info.tcpi_unacked > 0 && (info.tcpi_retransmits > 0 || quiet > delay_max + 2 * std::chrono::microseconds{info.tcpi_rtt});
}

/// FW5: the kernel goes on retransmitting after close(). A request would then arrive when the link heals, long after it was repeated
/// elsewhere, and lock a row for a transaction that is over.
void discard_unacknowledged(Stream::socket& socket) {
  constexpr linger at_once{.l_onoff = 1, .l_linger = 0};
  (void)::setsockopt(socket.native_handle(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
}

/// All zero for a local socket.
tcp_info tcp_info_of(Stream::socket& socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  (void)::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size);
  return info;
}

namespace ssl = boost::asio::ssl;

struct Secured {
  Secured(const Keys& keys, Stream::socket& socket) : context{keys.context()}, stream{socket, *context}, traffic{keys.traffic(), Loop::now()}, revoked{keys.revocations()} {
    stream.set_verify_callback([this](bool valid, ssl::verify_context& check) {
      if (!valid || !revoked->contains(X509_STORE_CTX_get_current_cert(check.native_handle()))) return valid;
      X509_STORE_CTX_set_error(check.native_handle(), X509_V_ERR_CERT_REVOKED);
      return false;
    });
  }

  /// Whether the peer's certificate was revoked since the last call.
  bool was_revoked() {
    const uint64_t version = revoked->version();
    return std::exchange(revoked_version, version) != version && revoked->contains(SSL_get0_peer_certificate(stream.native_handle()));
  }

  /// The other side is asked to do the same. While a record is half written OpenSSL refuses: then the next one does it.
  void renew_traffic_keys() {
    const Instant now = Loop::now();
    if (traffic.due(now) && SSL_key_update(stream.native_handle(), SSL_KEY_UPDATE_REQUESTED) == 1) traffic.renewed(now);
  }

  std::shared_ptr<ssl::context> context;
  ssl::stream<Stream::socket&> stream;
  bool writing = false;
  TrafficKeys traffic;
  std::shared_ptr<const Revocations> revoked;
  uint64_t revoked_version = 0;
};

Error revocation(const std::string& peer) { return {Code::unavailable, peer + ": its certificate was revoked", {}, {}}; }

/// Refused: the other side has said what it has against our certificate.
Error loss(const std::string& peer, const boost::system::error_code& error) {
  const bool told = error.category() == boost::asio::error::get_ssl_category() && ERR_GET_REASON(static_cast<unsigned long>(error.value())) >= SSL_AD_REASON_OFFSET;
  return {told ? Code::refused : Code::unavailable, peer + ": " + reason_of(error), {}, {}};
}

/// Why a handshake has failed, to whoever may know it.
Error handshake_error(SSL* session, const std::string& peer, const boost::system::error_code& error) {
  const long verdict = SSL_get_verify_result(session);
  if (verdict != X509_V_OK)
    return {Code::refused, peer + ": its certificate does not count: " + X509_verify_cert_error_string(verdict), "see ddb-keys list, and the dates of both machines", {}};
  const bool foreign = error.category() == boost::asio::error::get_ssl_category() &&
                       ERR_GET_REASON(static_cast<unsigned long>(error.value())) != SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE &&
                       ERR_GET_REASON(static_cast<unsigned long>(error.value())) < SSL_AD_REASON_OFFSET;
  const bool cut = error == boost::asio::error::eof || error == ssl::error::stream_truncated || error == boost::asio::error::connection_reset;
  if (foreign || cut) return {Code::bad_data, peer + " does not seem to support TLS: " + reason_of(error), "for a cluster without keys, leave out --certs", {}};
  const bool by_tls = error.category() == boost::asio::error::get_ssl_category();
  return {by_tls ? Code::refused : Code::unavailable, peer + ": " + reason_of(error), {}, {}};
}

/// The unencrypted sockets of a loop that have something to send. Frames go first, because they give other servers work that can run
/// meanwhile; streams mostly answer clients.
class Departures final : public boost::asio::execution_context::service {
 public:
  using key_type = Departures;

  explicit Departures(boost::asio::execution_context& io) : service{io} {}
  void add(std::shared_ptr<Connection::Impl> connection);

 private:
  void shutdown() override { waiting_.clear(); }
  void flush();
  void send_together();

  std::vector<std::shared_ptr<Connection::Impl>> waiting_;
  std::optional<SendRing> ring_;  // from its first use on
  // Members for their memory.
  std::vector<std::shared_ptr<Connection::Impl>> leaving_;
  std::vector<SendRing::Piece> pieces_;
};

}  // namespace

struct Connection::Impl : std::enable_shared_from_this<Impl> {
  Impl(Loop& the_loop, Stream::socket the_socket, const ConnectionOptions& the_options)
      : loop{the_loop}, socket{std::move(the_socket)}, options{the_options}, reader{options.frame_bytes_max}, linger{loop}, watch{loop} {
    boost::system::error_code ignored;  // a socket that is dead already says so when it is read
    socket.non_blocking(true, ignored);
    socket.set_option(tcp::no_delay{true}, ignored);
    keep_alive(socket, options.silence_max);
    peer = to_string(address_of(socket.remote_endpoint(ignored)));
  }

  void read();
  void read_stream();
  void read_plain(std::span<char> into);
  void has_read(const boost::system::error_code& error, BytesView bytes);
  void received(BytesView bytes);
  void flush();
  void flush_secured();
  void flush_to_twin();
  void finished();
  void first_bytes(std::function<void(BytesView)> done, int looks);
  void secure(const Keys& keys, bool as_server, bool certificate_wanted, std::function<void(Result<void>)> done);
  void wait_writable();
  void flush_soon();
  void watch_answers();
  bool may_send(size_t payload);
  bool answers();
  void note_stall(const tcp_info& info);
  void broken(Error reason);
  void shut();

  Loop& loop;
  Departures& departures = boost::asio::use_service<Departures>(static_cast<boost::asio::execution_context&>(loop.io()));
  Stream::socket socket;
  ConnectionOptions options;
  std::string peer;
  std::shared_ptr<Events> events;  // null: nobody listens any more. Shared: a callback may end the connection
  codec::FrameReader reader;
  Output output;
  bool flush_queued = false;   // a flush is posted, or waits for the socket to be writable
  Bytes piece;                 // of an encrypted stream
  std::span<char> room;        // for the read under way, in `reader` or `piece`
  bool open = true;
  bool finishing = false;
  bool paused = false;
  bool reading = false;
  bool drained = false;             // the last read has taken all that had arrived
  std::optional<InputWatch> input;  // of an unencrypted socket, once it is read
  Timer linger;
  Timer watch;
  Instant stalled_at{};  // when the last stall was reported
  std::unique_ptr<Secured> secured;  // null: not encrypted
  std::optional<proto::PeerIdentity> party;
  bool has_twin = false;      // in place of a socket
  std::weak_ptr<Impl> twin;
  std::vector<proto::Packet> packets;  // for the twin
  std::vector<proto::Packet> passing;  // those that it is being given; a member for its memory
};

void Departures::add(std::shared_ptr<Connection::Impl> connection) {
  if (waiting_.empty()) connection->loop.post([this] { flush(); });
  const auto is_framed = [](const auto& one) { return one->options.framed; };
  const auto place = is_framed(connection) ? std::ranges::partition_point(waiting_, is_framed) : waiting_.end();
  waiting_.insert(place, std::move(connection));
}

void Departures::flush() {
  if (waiting_.size() > 1 && !waiting_.back()->options.framed) send_together();
  leaving_.swap(waiting_);
  for (const auto& connection : leaving_) {
    connection->flush_queued = false;
    connection->flush();
  }
  leaving_.clear();
}

void Departures::send_together() {
  const auto has_output = [](const auto& one) { return one->open && one->output.size() > 0; };
  if (!ring_) ring_.emplace();
  if (!ring_->works() || !std::ranges::all_of(waiting_, has_output)) return;
  pieces_.clear();
  for (const auto& connection : waiting_) pieces_.push_back({connection->socket.native_handle(), connection->output.next()});
  ring_->send(pieces_);
  for (size_t i = 0; i < waiting_.size(); ++i) {
    waiting_[i]->output.drop(pieces_[i].sent);
    waiting_[i]->watch_answers();
  }
}

void Connection::Impl::read() {
  reading = true;
  if (has_twin) {
    if (const auto other = twin.lock(); other && (!other->packets.empty() || other->finishing)) other->flush_soon();
    return;
  }
  if (secured && !options.framed) piece.resize(stream_piece_max);
  room = options.framed ? reader.prepare() : std::span<char>{piece};
  if (!secured) {
    if (!input) input.emplace(loop, socket);
    return input->wait(drained, [self = shared_from_this()] { self->options.framed ? self->read_plain(self->room) : self->read_stream(); });
  }
  secured->renew_traffic_keys();
  secured->stream.async_read_some(boost::asio::buffer(room.data(), room.size()),
                                  [self = shared_from_this()](const boost::system::error_code& error, size_t size) {
                                    self->has_read(error, {self->room.data(), size});
                                  });
}

/// On the stack, so that a waiting client has no buffer. Not inlined: threads of other programs, whose stacks may be small, read frames.
[[gnu::noinline]] void Connection::Impl::read_stream() {
  std::array<char, stream_piece_max> bytes;
  read_plain(bytes);
}

void Connection::Impl::read_plain(std::span<char> into) {
  if (!open) return;
  boost::system::error_code error;
  const size_t size = socket.read_some(boost::asio::buffer(into.data(), into.size()), error);
  drained = size < into.size();
  error == boost::asio::error::would_block ? read() : has_read(error, {into.data(), size});
}

/// It counts as reading until the callbacks have returned: a read that one of them began would move the bytes that it was given.
void Connection::Impl::has_read(const boost::system::error_code& error, BytesView bytes) {
  if (!open) return;
  if (error) return broken(loss(peer, error));
  if (secured && secured->was_revoked()) return broken(revocation(peer));
  if (secured) secured->traffic.used();
  if (events) received(bytes);  // else it is finishing, and they are thrown away
  reading = false;
  if (open && !paused) read();
}

void Connection::Impl::received(BytesView bytes) {
  const auto listener = events;
  if (!options.framed) return listener->frame(bytes);
  reader.commit(bytes.size());
  while (open && events) {
    const auto payload = reader.next();
    if (!payload) return broken({payload.error().code, peer + ": " + payload.error().message, {}, {}});
    if (!*payload) break;
    listener->frame(**payload);
  }
}

void Connection::Impl::flush_soon() {
  if (std::exchange(flush_queued, true)) return;
  if (!secured && !has_twin) return departures.add(shared_from_this());
  loop.post([self = shared_from_this()] {
    self->flush_queued = false;
    self->flush();
  });
}

void Connection::Impl::flush() {
  if (secured) return flush_secured();
  if (has_twin) return flush_to_twin();
  while (open && output.size() > 0) {
    boost::system::error_code error;
    const BytesView next = output.next();
    output.drop(socket.write_some(boost::asio::buffer(next.data(), next.size()), error));
    if (error == boost::asio::error::would_block) return wait_writable();
    if (error) return broken({Code::unavailable, peer + ": " + reason_of(error), {}, {}});
    watch_answers();
  }
  if (open && finishing) finished();
}

/// The twin's read() asks for what is sent meanwhile.
void Connection::Impl::flush_to_twin() {
  const auto other = twin.lock();
  if (!open || !other || !other->open || !other->reading) return;
  if (packets.empty()) return finishing ? shut() : void();
  const auto listener = other->events;
  passing.swap(packets);
  for (proto::Packet& packet : passing) {
    if (other->open && other->events) listener->packet(std::move(packet));
  }
  passing.clear();
  other->reading = false;
  if (other->open && !other->paused) other->read();
}

/// The peer's end of stream closes it then: see read().
void Connection::Impl::finished() {
  boost::system::error_code ignored;
  socket.shutdown(Stream::socket::shutdown_send, ignored);
}

/// A record at a time: 16 KiB at most.
void Connection::Impl::flush_secured() {
  if (!open || secured->writing) return;
  if (output.size() == 0) {
    if (finishing) secured->stream.async_shutdown([self = shared_from_this()](const boost::system::error_code&) { self->finished(); });
    return;
  }
  if (secured->was_revoked()) return broken(revocation(peer));
  secured->renew_traffic_keys();
  secured->writing = true;
  const BytesView next = output.next();
  secured->stream.async_write_some(boost::asio::buffer(next.data(), next.size()),
                                   [self = shared_from_this()](const boost::system::error_code& error, size_t size) {
                                     self->secured->writing = false;
                                     if (!self->open) return;
                                     if (error) return self->broken(loss(self->peer, error));
                                     self->output.drop(size);
                                     self->secured->traffic.used();
                                     self->watch_answers();
                                     self->flush_secured();
                                   });
}

void Connection::Impl::first_bytes(std::function<void(BytesView)> done, int looks) {
  socket.async_wait(Stream::socket::wait_read, [self = shared_from_this(), done = std::move(done), looks](const boost::system::error_code& error) mutable {
    if (!self->open) return;
    std::array<char, first_bytes_max> bytes{};
    const ssize_t size = error ? 0 : ::recv(self->socket.native_handle(), bytes.data(), bytes.size(), MSG_PEEK);
    const bool whole = size <= 0 || static_cast<size_t>(size) == bytes.size() || looks == 0;
    if (whole) return done({bytes.data(), static_cast<size_t>(std::max<ssize_t>(size, 0))});
    self->watch.after(first_bytes_pause, [self, done = std::move(done), looks]() mutable { self->first_bytes(std::move(done), looks - 1); });
  });
}

void Connection::Impl::secure(const Keys& keys, bool as_server, bool certificate_wanted, std::function<void(Result<void>)> done) {
  secured = std::make_unique<Secured>(keys, socket);
  SSL* const session = secured->stream.native_handle();
  if (as_server && !certificate_wanted) secured->stream.set_verify_mode(ssl::verify_peer);
  secured->stream.async_handshake(as_server ? ssl::stream_base::server : ssl::stream_base::client,
                                  [self = shared_from_this(), session, done = std::move(done)](const boost::system::error_code& error) {
                                    if (!self->open) return;
                                    if (error) return done(std::unexpected(handshake_error(session, self->peer, error)));
                                    self->party = party_of(session);
                                    done({});
                                  });
}

void Beginning::first_bytes(std::function<void(BytesView)> done) { impl_.first_bytes(std::move(done), first_bytes_looks); }
bool Beginning::has_peer_left() const {
  pollfd asked{.fd = impl_.socket.native_handle(), .events = POLLRDHUP, .revents = 0};
  return ::poll(&asked, 1, 0) > 0;
}
void Beginning::drop(size_t bytes) {
  std::array<char, first_bytes_max> gone{};
  (void)!::recv(impl_.socket.native_handle(), gone.data(), std::min(bytes, gone.size()), 0);  // they are there: see first_bytes()
}
void Beginning::say(BytesView bytes) {
  (void)!::send(impl_.socket.native_handle(), bytes.data(), bytes.size(), MSG_NOSIGNAL);  // so few always fit
}
void Beginning::secure(const Keys& keys, bool as_server, bool certificate_wanted, std::function<void(Result<void>)> done) {
  impl_.secure(keys, as_server, certificate_wanted, std::move(done));
}

void Connection::Impl::wait_writable() {
  flush_queued = true;
  socket.async_wait(Stream::socket::wait_write, [self = shared_from_this()](const boost::system::error_code&) {
    self->flush_queued = false;
    self->flush();
  });
}

/// The kernel alone would send the same bytes again for a quarter of an hour. TCP_USER_TIMEOUT shortens that, but also ends
/// peers that answer and merely do not read.
void Connection::Impl::watch_answers() {
  if (watch.pending()) return;
  watch.after(options.unanswered_max / 4, [this] {
    int unanswered = 0;
    if (::ioctl(socket.native_handle(), SIOCOUTQ, &unanswered) != 0 || unanswered == 0) return;
    if (answers()) return watch_answers();
    discard_unacknowledged(socket);
    broken({Code::unavailable, peer + ": does not answer", {}, {}});
  });
}

bool Connection::Impl::answers() {
  const tcp_info info = tcp_info_of(socket);
  note_stall(info);
  // Who does not read is asked ever more rarely whether it does by now, and answers: one question may be under way.
  const bool asked = info.tcpi_unacked > 0 || info.tcpi_probes > 1;
  return !asked || std::chrono::milliseconds{info.tcpi_last_ack_recv} < options.unanswered_max;
}

/// Once until the next acknowledgement, so that a cut is not taken for loss.
void Connection::Impl::note_stall(const tcp_info& info) {
  if (!options.stalled || !events || !is_overdue(info)) return;
  const Instant now = Loop::now();
  if (now - std::chrono::milliseconds{info.tcpi_last_ack_recv} < stalled_at) return;
  stalled_at = now;
  options.stalled();
}

void Connection::Impl::shut() {
  if (!std::exchange(open, false)) return;
  linger.cancel();
  watch.cancel();
  boost::system::error_code ignored;
  if (options.stalled && is_overdue(tcp_info_of(socket))) discard_unacknowledged(socket);
  socket.close(ignored);
  output = {};
  packets.clear();
  if (const auto other = twin.lock()) other->broken({Code::unavailable, other->peer + ": " + reason_of(boost::asio::error::eof), {}, {}});
}

/// Posted: never from within a call of the owner's.
void Connection::Impl::broken(Error reason) {
  if (!open) return;
  shut();
  loop.post([self = shared_from_this(), reason = std::move(reason)] {
    if (const auto listener = std::exchange(self->events, nullptr)) listener->closed(reason);
  });
}

ConnectionPtr make_connection(Loop& loop, Stream::socket socket, const ConnectionOptions& options) {
  return std::make_shared<Connection>(std::make_shared<Connection::Impl>(loop, std::move(socket), options));
}

std::pair<ConnectionPtr, ConnectionPtr> make_twins(Loop& loop, const ConnectionOptions& first, const ConnectionOptions& second) {
  DDB_ASSERT(first.framed && second.framed);
  const std::array ends{std::make_shared<Connection::Impl>(loop, Stream::socket{loop.io()}, first),
                        std::make_shared<Connection::Impl>(loop, Stream::socket{loop.io()}, second)};
  for (size_t i = 0; i < ends.size(); ++i) {
    ends[i]->has_twin = true;
    ends[i]->twin = ends[1 - i];
    ends[i]->peer = to_string(address_of(boost::asio::local::stream_protocol::endpoint{}));
  }
  return {std::make_shared<Connection>(ends[0]), std::make_shared<Connection>(ends[1])};
}

Connection::Connection(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}
Connection::~Connection() {
  if (!impl_->finishing) close();
}

void Connection::start(Events events) {
  DDB_ASSERT(!impl_->events);
  impl_->events = std::make_shared<Events>(std::move(events));
  if (impl_->open) impl_->read();
}

bool Connection::Impl::may_send(size_t payload) {
  if (!open || finishing) return false;
  DDB_ASSERT(!has_twin && payload <= options.frame_bytes_max);
  if (output.size() <= options.output_bytes_max) return true;
  broken({Code::try_again, peer + " does not read what it is sent", {}, {}});
  return false;
}

void Connection::send(BytesView payload) {
  if (!impl_->may_send(payload.size())) return;
  if (impl_->options.framed) codec::append_frame(impl_->output.room_for(codec::frame_header_bytes + payload.size()), payload);
  else impl_->output.room_for(payload.size()) += payload;
  impl_->flush_soon();
}

void Connection::send_frame(Bytes frame) {
  if (!impl_->may_send(frame.size() - codec::frame_header_bytes)) return;
  impl_->output.add(std::move(frame));
  impl_->flush_soon();
}

bool Connection::in_process() const { return impl_->has_twin; }

void Connection::send_packet(proto::Packet&& packet) {
  DDB_ASSERT(impl_->has_twin);
  if (!impl_->open || impl_->finishing) return;
  impl_->packets.push_back(std::move(packet));
  impl_->flush_soon();
}

void Connection::pause(bool paused) {
  impl_->paused = paused;
  if (!paused && impl_->open && impl_->events && !impl_->reading) impl_->read();
}

void Connection::close() {
  impl_->events.reset();
  impl_->shut();
}

void Connection::finish() {
  if (!impl_->open || std::exchange(impl_->finishing, true)) return;
  impl_->paused = false;
  impl_->events.reset();
  impl_->linger.after(finish_timeout, [impl = impl_.get()] { impl->shut(); });
  if (!impl_->reading) impl_->read();
  impl_->flush_soon();
}

bool Connection::open() const { return impl_->open; }
size_t Connection::output_bytes() const { return impl_->output.size(); }
const std::string& Connection::peer() const { return impl_->peer; }
bool Connection::encrypted() const { return impl_->secured != nullptr; }
const std::optional<proto::PeerIdentity>& Connection::party() const { return impl_->party; }
void Connection::limit_frames(uint32_t bytes_max) { impl_->reader.limit(bytes_max); }

Address Connection::own_address() const {
  boost::system::error_code ignored;  // a socket that is dead already says so when it is read
  return address_of(impl_->socket.local_endpoint(ignored));
}

std::string Connection::local_user() const {
  ucred who{};
  socklen_t size = sizeof who;
  const bool local = ::getsockopt(impl_->socket.native_handle(), SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 && who.pid != 0;
  std::array<char, 4096> room{};
  passwd entry{};
  passwd* found = nullptr;
  return local && ::getpwuid_r(who.uid, &entry, room.data(), room.size(), &found) == 0 && found != nullptr ? entry.pw_name : "";
}

Bytes Connection::binding() const {
  if (!impl_->secured) return {};
  SSL* const session = impl_->secured->stream.native_handle();
  const X509* const certificate = SSL_is_server(session) != 0 ? SSL_get_certificate(session) : SSL_get0_peer_certificate(session);
  if (certificate == nullptr) return {};
  // By the certificate's own hash, but never by a broken one.
  int digest = NID_undef;
  X509_get_signature_info(const_cast<X509*>(certificate), &digest, nullptr, nullptr, nullptr);
  const EVP_MD* hash = digest == NID_undef || digest == NID_md5 || digest == NID_sha1 ? EVP_sha256() : EVP_get_digestbynid(digest);
  std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
  unsigned size = 0;
  if (X509_digest(certificate, hash != nullptr ? hash : EVP_sha256(), bytes.data(), &size) != 1) return {};
  return {reinterpret_cast<const char*>(bytes.data()), size};
}

}  // namespace ddb::net
