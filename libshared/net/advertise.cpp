#include "net/advertise.hpp"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <optional>

namespace ddb::net {

namespace {

/// Connecting a datagram socket only looks up the route.
std::optional<std::string> source_host(const addrinfo& target) {
  const int probe = ::socket(target.ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return std::nullopt;
  sockaddr_storage storage{};
  auto* const source = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  char host[NI_MAXHOST] = "";
  const bool found = ::connect(probe, target.ai_addr, target.ai_addrlen) == 0 && ::getsockname(probe, source, &size) == 0 &&
                     ::getnameinfo(source, size, host, sizeof host, nullptr, 0, NI_NUMERICHOST) == 0;
  ::close(probe);
  return found ? std::optional<std::string>{host} : std::nullopt;
}

std::optional<std::string> source_host(const Address& peer, int family) {
  addrinfo wanted{}, *targets = nullptr;
  wanted.ai_family = family;
  wanted.ai_socktype = SOCK_DGRAM;
  if (::getaddrinfo(peer.host.c_str(), std::to_string(peer.port).c_str(), &wanted, &targets) != 0) return std::nullopt;
  std::optional<std::string> host;
  for (const addrinfo* target = targets; target != nullptr && !host; target = target->ai_next) host = source_host(*target);
  ::freeaddrinfo(targets);
  return host;
}

Result<Address> replace_wildcard(const Address& wildcard, const std::vector<Address>& peers) {
  const bool v6 = wildcard.host.contains(':');  // such a socket accepts both families
  const Address* unreachable = nullptr;
  for (const Address& peer : peers) {
    if (is_loopback(peer)) continue;
    const auto host = source_host(peer, v6 ? AF_UNSPEC : AF_INET);
    if (!host) unreachable = &peer;
    else if (Address own{*host, wildcard.port}; !is_loopback(own)) return own;
  }
  if (unreachable == nullptr) return Address{v6 ? "::1" : "127.0.0.1", wildcard.port};
  return fail(Code::usage,
              "cannot choose an address in place of " + to_string(wildcard) + ": there is no route to " + unreachable->host,
              "give --advertise HOST:PORT");
}

}  // namespace

bool is_wildcard(const Address& address) {
  if (in_addr v4{}; ::inet_aton(address.host.c_str(), &v4) != 0) return v4.s_addr == INADDR_ANY;
  in6_addr v6{};
  return ::inet_pton(AF_INET6, address.host.c_str(), &v6) == 1 && IN6_IS_ADDR_UNSPECIFIED(&v6);
}

Result<Address> advertised_address(const Address& listening, const std::string& given, const std::vector<Address>& peers,
                                   const std::function<void(const std::string&)>& warn) {
  auto address = given.empty() ? Result<Address>{listening} : parse_address(given);
  if (!address) return address;
  if (!given.empty() && !address->is_local() && address->port == 0)
    return fail(Code::usage, "nobody can connect to " + given, "advertise a port other than 0");
  if (!is_wildcard(*address)) return address;
  address = replace_wildcard(*address, peers);
  if (address && is_loopback(*address) && warn)
    warn("advertises " + to_string(*address) + ", which other machines cannot reach: give --advertise HOST:PORT");
  return address;
}

}  // namespace ddb::net
