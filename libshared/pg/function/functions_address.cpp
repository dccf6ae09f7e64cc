// Functions and operators of inet, cidr and macaddr.
#include <fmt/format.h>

#include <algorithm>

#include "pg/function/call.hpp"
#include "pg/type/address.hpp"

namespace ddb::pg {

static bool read_argument(const Call& call, int i, Address& out) {
  const auto address = Address::of(call.bytes(i), false);
  return call.take(address ? SqlResult<Address>{*address} : invalid_input("inet", call.bytes(i)), out);
}

namespace {

bool is_within(const Address& inner, const Address& outer, bool or_same) { return outer.contains(inner, or_same); }
bool has_within(const Address& outer, const Address& inner, bool or_same) { return outer.contains(inner, or_same); }
bool networks_meet(const Address& a, const Address& b) { return a.contains(b, true) || b.contains(a, true); }

__uint128_t host_number(const Address& address) {
  __uint128_t number = 0;
  for (const char byte : address.host) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

template <int sign>
SqlResult<std::string> moved_address(const Address& address, int64_t offset) {
  __uint128_t number = 0;
  const bool overflows = __builtin_add_overflow(host_number(address), __int128_t{sign} * offset, &number);
  Address moved = address;
  for (size_t i = moved.host.size(); i > 0; --i, number >>= 8) moved.host[i - 1] = static_cast<char>(number);
  if (overflows || number != 0) return refuse(SqlState::numeric_value_out_of_range, "result is out of range");
  return moved.text();
}

SqlResult<int64_t> address_distance(const Address& to, const Address& from) {
  if (to.host.size() != from.host.size()) return refuse("22023", "cannot subtract inet values of different sizes");
  int64_t distance = 0;
  if (__builtin_sub_overflow(host_number(to), host_number(from), &distance))
    return refuse(SqlState::numeric_value_out_of_range, "result is out of range");
  return distance;
}

int address_bits(const Address& address) { return 8 * static_cast<int>(address.host.size()); }
int address_family(const Address& address) { return address.host.size() == 4 ? 4 : 6; }

/// `how` is &, | or ~, which ignores `other`. Both have one size.
Bytes combined_bytes(Bytes bytes, BytesView other, std::string_view how) {
  for (size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(how == "&" ? bytes[i] & other[i] : how == "|" ? bytes[i] | other[i] : ~bytes[i]);
  return bytes;
}
SqlResult<Address> combined_addresses(const Address& a, const Address& b, std::string_view how) {
  if (a.host.size() != b.host.size()) return refuse("22023", "cannot combine inet values of different sizes");
  return Address{combined_bytes(a.host, b.host, how), std::max(a.prefix, b.prefix)};
}
SqlResult<std::string> combined_hardware_addresses(std::string_view a, std::string_view b, std::string_view how) {
  const auto first = hardware_address_bytes(a), other = hardware_address_bytes(b);
  if (!first || !other) return invalid_input("macaddr", first ? b : a);
  return *hardware_address_of(combined_bytes(*first, *other, how));
}

Address network_mask(Address address) {
  for (int left = address.prefix; char& byte : address.host)
    byte = static_cast<char>(0xff00 >> std::clamp(left, 0, 8)), left -= 8;
  return {address.host, address_bits(address)};
}
Address host_mask(const Address& address) { return {combined_bytes(network_mask(address).host, "", "~"), address_bits(address)}; }
Address network_of(const Address& address) {
  return {combined_bytes(address.host, network_mask(address).host, "&"), address.prefix, true};
}
Address broadcast_of(const Address& address) {
  return {combined_bytes(address.host, host_mask(address).host, "|"), address.prefix};
}

SqlResult<Address> with_mask_length(const Address& address, int length) {
  if (length < -1 || length > address_bits(address)) return refuse("22023", fmt::format("invalid mask length: {}", length));
  return Address{address.host, length == -1 ? address_bits(address) : length};
}

SqlResult<Address> smallest_network(Address a, const Address& b) {
  if (a.host.size() != b.host.size()) return refuse("22023", "cannot merge addresses from different families");
  while (!a.contains(b, true)) --a.prefix;
  return network_of(a);
}

/// Without the groups behind the prefix: 10.1/16.
std::string abbreviated_network(const Address& address) {
  const bool six = address_family(address) == 6;
  if (six && address.prefix == 0) return "::/0";
  const int count = six ? std::max((address.prefix + 15) / 16, 2) : std::max((address.prefix + 7) / 8, 1);
  const auto byte = [&](int i) { return int{static_cast<uint8_t>(address.host[i])}; };
  const auto group = [&](int i) { return six ? byte(2 * i) << 8 | byte(2 * i + 1) : byte(i); };
  int gap = 0, gap_size = 0;
  // As PostgreSQL, which adds a run of zeros that is no longer than the best one to the next run.
  for (int i = 0, start = 0, run = 0; six && i <= count; ++i) {
    if (i < count && group(i) == 0) start = run++ == 0 ? i : start;
    else if (run > gap_size) gap = start, gap_size = std::exchange(run, 0);
  }
  const bool has_four =
      gap == 0 && gap_size != count &&
      (gap_size == 6 || (gap_size == 5 && group(5) == 0xffff) || (gap_size == 7 && byte(14) != 0 && byte(15) != 1));
  std::string out;
  for (int i = 0; i < count; ++i) {
    if (i >= gap && i < gap + gap_size) out.append(i == gap ? ":" : "").append(i == count - 1 ? ":" : "");
    else if (!six) out += fmt::format("{}{}", i == 0 ? "" : ".", group(i));
    else if (!has_four || i < 6) out += fmt::format("{}{:x}", i == 0 ? "" : ":", group(i));
    else if (i == 7 && address.prefix <= 120) out += fmt::format(".{}", byte(14));
    else out += fmt::format("{}{}.{}", i == 6 ? ':' : '.', byte(2 * i), byte(2 * i + 1));
  }
  return fmt::format("{}/{}", out, address.prefix);
}

}  // namespace

constinit const FunctionList address_functions{
    Function{"pg_network_within", 3, strict<is_within>},
    Function{"pg_network_has", 3, strict<has_within>},
    Function{"pg_networks_meet", strict<networks_meet>},
    Function{"pg_address_plus", strict<moved_address<1>>},
    Function{"pg_address_minus", strict<moved_address<-1>>},
    Function{"pg_address_distance", strict<address_distance>},
    Function{"pg_combined_addresses", 3, strict<combined_addresses>},
    Function{"pg_combined_macaddrs", 3, strict<combined_hardware_addresses>},
    Function{"pg_family", strict<address_family>},
    Function{"pg_netmask", strict<network_mask>},
    Function{"pg_hostmask", strict<host_mask>},
    Function{"pg_network", strict<network_of>},
    Function{"pg_broadcast", strict<broadcast_of>},
    Function{"pg_set_masklen", strict<with_mask_length>},
    Function{"pg_inet_merge", strict<smallest_network>},
    Function{"pg_abbrev", strict<abbreviated_network>},
};

}  // namespace ddb::pg
