#include "net/link.hpp"

#include <utility>

#include "base/cause.hpp"
#include "codec/archive.hpp"
#include "codec/frame.hpp"

namespace ddb::net {

namespace {

constexpr Duration hello_timeout = std::chrono::seconds{10};
constexpr uint32_t hello_bytes_max = 16 << 10;  // SE5: all that is taken from somebody before he has said who he is

}  // namespace

ConnectionOptions for_requests(ConnectionOptions options) {
  options.output_bytes_max = 4 * size_t{proto::frame_bytes_max};  // several of the longest rows may be on their way at once
  options.unanswered_max = std::chrono::milliseconds{700};
  return options;
}

Result<void> check_hello(const proto::Hello& theirs, const Identity& ours) {
  if (theirs.version != proto::protocol_version)
    return fail(Code::bad_data,
                "the other side speaks protocol version " + std::to_string(theirs.version) + ", this program " +
                    std::to_string(proto::protocol_version),
                "use programs of one release");
  if (theirs.cluster != 0 && ours.cluster != 0 && theirs.cluster != ours.cluster)
    return std::unexpected(Error{Code::refused, "the other side belongs to another cluster", "check the addresses given",
                                 std::to_string(theirs.store.value)}.with(Cause::other_cluster));
  return {};
}

bool is_of_another_cluster(const Error& error) { return error.cause == Cause::other_cluster; }

struct Link::Impl : std::enable_shared_from_this<Impl> {
  Impl(Loop& loop, ConnectionPtr the_connection, const Identity& the_identity, Events the_events)
      : connection{std::move(the_connection)}, identity{the_identity}, events{std::move(the_events)}, silence{loop} {}

  void start(const Hop& hop) {
    send(proto::Hello{.version = proto::protocol_version, .cluster = identity.cluster, .store = identity.store,
                      .level = proto::program_level, .forward_to = hop.forward_to, .origin = hop.origin});
    connection->limit_frames(hello_bytes_max);
    silence.after(hello_timeout, [this] { end({Code::unavailable, connection->peer() + " does not say Hello", {}, {}}); });
    connection->start({.frame = [self = shared_from_this()](BytesView payload) { self->received(payload); },
                       .closed = [self = shared_from_this()](const Error& reason) { self->ended(reason); },
                       .packet = [self = shared_from_this()](proto::Packet&& packet) { self->take(std::move(packet)); }});
  }

  void send(proto::Packet&& packet) {
    if (connection->in_process()) return connection->send_packet(std::move(packet));
    connection->send_frame(codec::make_frame([&](Bytes& out) {
      codec::Packer packer{out};
      codec::pack(packer, packet);
    }));
  }

  void received(BytesView payload) {
    auto packet = codec::decode<proto::Packet>(payload);
    if (!packet) return end({packet.error().code, connection->peer() + ": " + packet.error().message, {}, {}});
    take(*std::move(packet));
  }

  void take(proto::Packet&& packet) {
    const auto* hello = std::get_if<proto::Hello>(&packet);
    if ((hello != nullptr) == greeted) return end({Code::bad_data, connection->peer() + ": a packet out of order", {}, {}});
    if (hello != nullptr) return greet(*hello);
    if (!std::holds_alternative<proto::Ping>(packet)) events.packet(std::move(packet));
  }

  void greet(const proto::Hello& hello) {
    if (auto fits = check_hello(hello, identity); !fits) return end(fits.error());
    greeted = true;
    origin = hello.origin;
    connection->limit_frames(proto::frame_bytes_max);
    silence.cancel();
    events.hello(hello);
  }

  /// Our Hello still leaves: the other side then sees for itself what is wrong.
  void end(Error reason) {
    const auto self = shared_from_this();
    connection->finish();
    ended(reason);
  }

  void ended(Error reason) {
    silence.cancel();
    if (!greeted && !connection->encrypted() && reason.code == Code::unavailable) reason.message += " (if it takes TLS alone, give --certs)";
    if (!std::exchange(closed, true)) events.closed(reason);
  }

  void close() {
    closed = true;
    silence.cancel();
    connection->close();
  }

  ConnectionPtr connection;
  const Identity& identity;
  Events events;
  Timer silence;
  std::string origin;  // as the other side claims
  bool greeted = false;
  bool closed = false;
};

Link::Link(Loop& loop, ConnectionPtr connection, const Identity& identity, Events events, const Hop& hop)
    : impl_{std::make_shared<Impl>(loop, std::move(connection), identity, std::move(events))} {
  impl_->start(hop);
}

Link::~Link() {
  if (!impl_->closed) close();
}

void Link::send(proto::Packet&& packet) { impl_->send(std::move(packet)); }
void Link::close() { impl_->close(); }
void Link::finish() {
  impl_->closed = true;
  impl_->silence.cancel();
  impl_->connection->finish();
}
bool Link::open() const { return !impl_->closed && impl_->connection->open(); }
size_t Link::output_bytes() const { return impl_->connection->output_bytes(); }
bool Link::encrypted() const { return impl_->connection->encrypted(); }
const std::string& Link::peer() const {
  return !impl_->origin.empty() && rank() == proto::PeerRole::member ? impl_->origin : impl_->connection->peer();
}
proto::PeerRole Link::rank() const {
  const auto& party = impl_->connection->party();
  return party ? party->rank : proto::PeerRole::member;
}

}  // namespace ddb::net
