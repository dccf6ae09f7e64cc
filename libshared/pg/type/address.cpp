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
  const std::string host{text.substr(0, slash)};
  const bool six = host.contains(':'), has_prefix = slash != text.npos;
  Address out{Bytes(six ? 16 : 0, '\0'),
              has_prefix ? number_in<int>(text.substr(slash + 1)).value_or(-1)
              : six      ? 128
                         : 32,
              network};
  if (six && inet_pton(AF_INET6, host.c_str(), out.host.data()) != 1) return std::nullopt;
  if (!six) {
    for (const std::string_view digits : split_at(host, ".")) {
      const auto octet = number_in<uint8_t>(digits);
      if (!octet || out.host.size() == 4) return std::nullopt;
      out.host += static_cast<char>(*octet);
    }
    const int given = 8 * static_cast<int>(out.host.size()), first = static_cast<uint8_t>(out.host.front());
    const int of_class = first >= 240 ? 32 : first >= 224 ? 8 : first >= 192 ? 24 : first >= 128 ? 16 : 8;
    if (network && !has_prefix) out.prefix = first == 224 && given == 8 ? 4 : std::max(given, of_class);
    if (!network && out.prefix / 8 > given / 8) return std::nullopt;
    out.host.resize(4);
  }
  if (out.prefix < 0 || out.prefix > 8 * std::ssize(out.host)) return std::nullopt;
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
  std::string digits;
  const auto parts = split_at(text, text.contains(':') ? ":" : "-");
  for (const std::string_view part : parts) digits.append(parts.size() == 6 && part.size() == 1 ? "0" : "").append(part);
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
