#include "pg/type/address.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// So many bits from the first on, as a text of 0 and 1.
std::string host_bits(const Address& address, int count = 128) {
  std::string out;
  for (int i = 0; i < std::min<int>(count, 8 * std::ssize(address.host)); ++i)
    out += (address.host[i / 8] & 0x80 >> i % 8) != 0 ? '1' : '0';
  return out;
}

}  // namespace

std::optional<Address> Address::of(std::string_view text, bool network) {
  const size_t slash = text.find('/');
  std::string host{text.substr(0, slash)};
  const bool six = host.contains(':');
  const int size = six ? 16 : 4, given = network && !six ? static_cast<int>(std::ranges::count(host, '.')) + 1 : size;
  for (int octets = given; octets < size; ++octets) host += ".0";
  Address out{Bytes(size, '\0'), slash == text.npos ? given * 8 : number_in<int>(text.substr(slash + 1)).value_or(-1), network};
  if (inet_pton(six ? AF_INET6 : AF_INET, host.c_str(), out.host.data()) != 1 || out.prefix < 0 || out.prefix > size * 8)
    return std::nullopt;
  if (network && host_bits(out).find('1', out.prefix) != std::string::npos)
    return std::nullopt;  // it has nothing behind its prefix
  return out;
}

std::string Address::text() const {
  std::array<char, INET6_ADDRSTRLEN> out{};
  inet_ntop(host.size() == 4 ? AF_INET : AF_INET6, host.data(), out.data(), out.size());
  return prefix == 8 * std::ssize(host) && !network ? out.data() : fmt::format("{}/{}", out.data(), prefix);
}

/// The family by PostgreSQL's numbers (15, inet.h), the bits of the prefix, whether it is a network, the size of the host, and the host.
Bytes Address::bytes() const {
  return Bytes{host.size() == 4 ? '\2' : '\3', static_cast<char>(prefix), static_cast<char>(network),
               static_cast<char>(host.size())} +
         host;
}

std::optional<Address> Address::of_bytes(BytesView bytes) {
  if (bytes.size() != 4 + 4 && bytes.size() != 4 + 16) return std::nullopt;
  const Address out{Bytes{bytes.substr(4)}, static_cast<uint8_t>(bytes[1]), bytes[2] != 0};
  const Bytes again = out.bytes();
  return bytes[0] == again[0] && bytes[3] == again[3] && out.prefix <= 8 * std::ssize(out.host) ? std::optional{out}
                                                                                                : std::nullopt;
}

bool Address::contains(const Address& other, bool or_same) const {
  return host.size() == other.host.size() && other.prefix >= prefix + (or_same ? 0 : 1) &&
         host_bits(other, prefix) == host_bits(*this, prefix);
}

std::optional<Bytes> hardware_address_bytes(std::string_view text) {
  std::string digits{text};
  std::erase_if(digits, [](char c) { return c == ':' || c == '-' || c == '.'; });
  const Bytes bytes = bytea_of("\\x" + digits).value_or("");
  return digits.size() == 12 && bytes.size() == 6 ? std::optional{bytes} : std::nullopt;
}

std::optional<std::string> hardware_address_of(BytesView bytes) {
  if (bytes.size() != 6) return std::nullopt;
  std::string out;
  for (const char byte : bytes) out += fmt::format("{}{:02x}", out.empty() ? "" : ":", static_cast<uint8_t>(byte));
  return out;
}

}  // namespace ddb::pg
