#include "net/socket.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/ssl/error.hpp>
#include <cstring>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "net/keys.hpp"

namespace ddb::net {

namespace asio = boost::asio;

std::string reason_of(const boost::system::error_code& error) {
  if (error == asio::error::eof || error == asio::ssl::error::stream_truncated) return "closed by the other side";
  if (error.category() != asio::error::get_ssl_category()) return error.message();
  // What the other side has against us comes as an alert.
  switch (ERR_GET_REASON(static_cast<unsigned long>(error.value()))) {
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED: return "it wants a certificate: give --certs";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA: return "our certificate is of an authority that it does not know";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED: return "our certificate has expired: ddb-keys renew makes a new one";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED: return "our certificate is revoked: ddb-keys renew makes a new one";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE: return "it does not take our certificate: look at its dates with ddb-keys list";
    default: return error.message();
  }
}

const std::shared_ptr<Keys>& keys_for(const ConnectionOptions& options) { return options.keys ? options.keys : Keys::in_use(); }

std::vector<Stream::endpoint> literal_endpoints(const Address& address) {
  if (address.is_local()) return {asio::local::stream_protocol::endpoint{address.host}};
  if (address.host == "localhost") {
    return {tcp::endpoint{asio::ip::address_v4::loopback(), address.port},
            tcp::endpoint{asio::ip::address_v6::loopback(), address.port}};
  }
  boost::system::error_code error;
  const auto ip = asio::ip::make_address(address.host, error);
  if (error) return {};
  return {tcp::endpoint{ip, address.port}};
}

Address address_of(const Stream::endpoint& endpoint) {
  if (endpoint.protocol().family() == AF_UNIX) return {.host = "/", .port = 0};
  tcp::endpoint tcp;
  std::memcpy(tcp.data(), endpoint.data(), std::min(endpoint.size(), tcp.capacity()));
  const auto ip = tcp.address();
  // A socket that listens to IPv6 is told IPv4's in its words, as ::ffff:10.0.0.1.
  const bool mapped = ip.is_v6() && ip.to_v6().is_v4_mapped();
  return {.host = mapped ? asio::ip::make_address_v4(asio::ip::v4_mapped, ip.to_v6()).to_string() : ip.to_string(), .port = tcp.port()};
}

}  // namespace ddb::net
