// What the .cpp files of net/ share about sockets; not for use outside.
#pragma once

#include <utility>

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <vector>

#include "net/connection.hpp"

namespace ddb::net {

using boost::asio::ip::tcp;
using Stream = boost::asio::generic::stream_protocol;  // TCP, or a local socket

ConnectionPtr make_connection(Loop& loop, Stream::socket socket, const ConnectionOptions& options);

/// Both ends of a connection without a socket: see Connection::in_process().
std::pair<ConnectionPtr, ConnectionPtr> make_twins(Loop& loop, const ConnectionOptions& first, const ConnectionOptions& second);

/// A connection to the listener of this very loop that has this local socket and takes such (ListenOptions::in_process), or see in_process.hpp; null: there is none.
ConnectionPtr connect_in_process(Loop& loop, const Address& address, const ConnectionOptions& options);

/// What may be done with a connection before its start(). Of each one call at a time; no callback comes once it is closed.
class Beginning {
 public:
  explicit Beginning(const Connection& connection) : impl_{*connection.impl_} {}

  /// Waits for the peer's first bytes, which stay to be read: eight, or as many as come within a moment. Empty: it has closed.
  void first_bytes(std::function<void(BytesView)> done);
  /// Returns true if the peer has closed its side, although bytes of it may still be unread.
  bool has_peer_left() const;
  /// Takes so many of them away.
  void drop(size_t bytes);
  void say(BytesView bytes);
  /// Makes it TLS. refused: the peer's certificate does not count; bad_data: it speaks no TLS, as it seems.
  void secure(const Keys& keys, bool as_server, bool certificate_wanted, std::function<void(Result<void>)> done);

 private:
  Connection::Impl& impl_;
};

/// The connection's keys, if there are any to be used.
const std::shared_ptr<Keys>& keys_for(const ConnectionOptions& options);

/// "Connection refused", or "closed by the other side" for an end of stream.
std::string reason_of(const boost::system::error_code& error);

/// The endpoints of a numeric host, "localhost" or a local socket; empty: it must be looked up.
std::vector<Stream::endpoint> literal_endpoints(const Address& address);

/// The inverse, of TCP; a local socket's peer has no name.
Address address_of(const Stream::endpoint& endpoint);

}  // namespace ddb::net
