#include "status/certificate_expiry.hpp"

#include <netdb.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <future>
#include <memory>

#include "net/address.hpp"
#include "net/certificate.hpp"
#include "net/keys.hpp"

namespace ddb::status {

namespace {

constexpr timeval handshake_patience{.tv_sec = 2, .tv_usec = 0};  // for each step
constexpr size_t handshakes_at_once = 32;

/// Returns a socket, or -1 if the address is unreachable.
int connect_to(const net::Address& address) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &wanted, &found) != 0) return -1;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> all{found, freeaddrinfo};
  for (; found != nullptr; found = found->ai_next) {
    const int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) continue;
    for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
      setsockopt(fd, SOL_SOCKET, option, &handshake_patience, sizeof handshake_patience);
    if (connect(fd, found->ai_addr, found->ai_addrlen) == 0) return fd;
    close(fd);
  }
  return -1;
}

/// The expiry times of the server's certificate and then its authority's; empty if unknown.
std::vector<int64_t> ends_at(SSL_CTX* context, const std::string& text) {
  const auto address = net::parse_address(text);
  const int fd = address && !address->is_local() ? connect_to(*address) : -1;
  if (fd < 0) return {};
  std::vector<int64_t> ends;
  const std::unique_ptr<SSL, decltype(&SSL_free)> session{SSL_new(context), SSL_free};
  if (session && SSL_set_fd(session.get(), fd) == 1) {
    SSL_set_verify(session.get(), SSL_VERIFY_NONE, nullptr);  // no data is sent, and expired certificates must be seen
    if (SSL_connect(session.get()) == 1) {
      const STACK_OF(X509)* chain = SSL_get0_verified_chain(session.get());
      const int count = chain == nullptr ? 0 : sk_X509_num(chain);
      if (count > 0) ends.push_back(net::valid_until(sk_X509_value(chain, 0)));
      if (count > 1) ends.push_back(net::valid_until(sk_X509_value(chain, count - 1)));
    }
  }
  // Let the server close first: it would log a reset during its handshake.
  shutdown(fd, SHUT_WR);
  std::array<char, 16 << 10> rest{};
  for (int pieces = 0; pieces < 8 && read(fd, rest.data(), rest.size()) > 0; ++pieces) {
  }
  close(fd);
  return ends;
}

}  // namespace

std::vector<keeper::KeyEnd> key_ends(const std::vector<Server>& servers) {
  const auto& keys = net::Keys::in_use();
  if (!keys || !keys->loaded()) return {};
  const auto held = keys->context();
  SSL_CTX* const context = held->native_handle();
  std::vector<keeper::KeyEnd> all;
  std::optional<int64_t> authority;
  for (size_t first = 0; first < servers.size(); first += handshakes_at_once) {
    std::vector<std::future<std::vector<int64_t>>> asked;
    for (size_t i = first; i < std::min(servers.size(), first + handshakes_at_once); ++i)
      asked.push_back(std::async(std::launch::async, ends_at, context, servers[i].address));
    for (size_t i = 0; i < asked.size(); ++i) {
      const std::vector<int64_t> ends = asked[i].get();
      if (!ends.empty()) all.push_back({servers[first + i].name, ends.front()});
      if (ends.size() > 1) authority = std::min(authority.value_or(ends.back()), ends.back());
    }
  }
  if (authority) all.push_back({"the authority", *authority});
  if (const X509* own = SSL_CTX_get0_certificate(context))
    all.push_back({"this program (" + keys->place() + ")", net::valid_until(own)});
  return all;
}

bool has_all_rights() {
  const auto& keys = net::Keys::in_use();
  if (!keys || !keys->loaded()) return true;
  const auto context = keys->context();
  const X509* own = SSL_CTX_get0_certificate(context->native_handle());
  std::array<char, 32> rank{};
  if (own != nullptr) X509_NAME_get_text_by_NID(X509_get_subject_name(own), NID_organizationalUnitName, rank.data(), rank.size());
  return rank.data() == to_string(proto::PeerRole::member);
}

}  // namespace ddb::status
