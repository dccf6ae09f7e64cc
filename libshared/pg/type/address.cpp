#include "pg/type/address.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace ddb::pg {

namespace {

// PostgreSQL's numbers of the families (15, inet.h): AF_INET, and the next.
constexpr char family_4 = 2;
constexpr char family_6 = 3;
constexpr size_t address_header_bytes = 4;  // family, bits of the prefix, whether it is a network, bytes of the address

struct Internet {
  Bytes address;  // 4 or 16 bytes
  int prefix = 0;
  int bits() const { return static_cast<int>(address.size()) * 8; }
};

std::optional<Internet> read(std::string_view text, bool network) {
  const size_t slash = text.find('/');
  std::string host{text.substr(0, slash)};
  const bool six = host.contains(':');
  const auto given = std::ranges::count(host, '.') + 1;
  if (network && !six)
    for (auto octets = given; octets < 4; ++octets) host += ".0";
  std::array<char, 16> bytes{};
  if (inet_pton(six ? AF_INET6 : AF_INET, host.c_str(), bytes.data()) != 1) return std::nullopt;
  Internet out{.address = Bytes{bytes.data(), size_t{six ? 16U : 4U}}};
  out.prefix = network && !six ? static_cast<int>(given) * 8 : out.bits();
  if (slash == text.npos) return out;
  const std::string_view length = text.substr(slash + 1);
  const auto [end, failed] = std::from_chars(length.begin(), length.end(), out.prefix);
  if (failed != std::errc{} || end != length.end() || out.prefix < 0 || out.prefix > out.bits()) return std::nullopt;
  for (int bit = out.prefix; network && bit < out.bits(); ++bit)  // a network has nothing behind its prefix
    if ((static_cast<uint8_t>(out.address[static_cast<size_t>(bit) / 8]) >> (7 - bit % 8) & 1) != 0) return std::nullopt;
  return out;
}

std::optional<std::string> written(const Internet& internet, bool network) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (inet_ntop(internet.address.size() == 4 ? AF_INET : AF_INET6, internet.address.data(), text.data(), text.size()) == nullptr)
    return std::nullopt;
  const bool whole = internet.prefix == internet.bits() && !network;
  return whole ? std::string{text.data()} : fmt::format("{}/{}", text.data(), internet.prefix);
}

std::optional<Bytes> hardware(std::string_view text) {
  std::string digits;
  for (const char c : text) {
    if (c == ':' || c == '-' || c == '.') continue;
    if (!((c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'f'))) return std::nullopt;
    digits += c;
  }
  if (digits.size() != 12) return std::nullopt;
  Bytes out;
  for (size_t i = 0; i < digits.size(); i += 2) {
    int byte = 0;
    std::from_chars(digits.data() + i, digits.data() + i + 2, byte, 16);
    out.push_back(static_cast<char>(byte));
  }
  return out;
}

}  // namespace

std::optional<std::string> internet_address(std::string_view text, bool network) {
  const auto internet = read(text, network);
  return internet ? written(*internet, network) : std::nullopt;
}

std::optional<Bytes> internet_address_bytes(std::string_view text, bool network) {
  const auto internet = read(text, network);
  if (!internet) return std::nullopt;
  Bytes out{internet->address.size() == 4 ? family_4 : family_6, static_cast<char>(internet->prefix),
            static_cast<char>(network ? 1 : 0), static_cast<char>(internet->address.size())};
  return out + internet->address;
}

std::optional<std::string> internet_address_of(BytesView bytes) {
  if (bytes.size() != address_header_bytes + 4 && bytes.size() != address_header_bytes + 16) return std::nullopt;
  const Internet internet{.address = Bytes{bytes.substr(address_header_bytes)}, .prefix = static_cast<uint8_t>(bytes[1])};
  const bool known = bytes[0] == (internet.address.size() == 4 ? family_4 : family_6) &&
                     static_cast<size_t>(static_cast<uint8_t>(bytes[3])) == internet.address.size() &&
                     internet.prefix <= internet.bits();
  return known ? written(internet, bytes[2] != 0) : std::nullopt;
}

std::optional<std::string> hardware_address(std::string_view text) {
  const auto bytes = hardware(text);
  return bytes ? hardware_address_of(*bytes) : std::nullopt;
}

std::optional<Bytes> hardware_address_bytes(std::string_view text) { return hardware(text); }

std::optional<std::string> hardware_address_of(BytesView bytes) {
  if (bytes.size() != 6) return std::nullopt;
  std::string out;
  for (const char byte : bytes) out += fmt::format("{}{:02x}", out.empty() ? "" : ":", static_cast<uint8_t>(byte));
  return out;
}

}  // namespace ddb::pg
