// inet, cidr and macaddr: their text as PostgreSQL writes it, so that equal ones are equal texts, and their binary form.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"

namespace ddb::pg {

// nullopt: it is none.

/// An inet, or a cidr.
struct Address {
  Bytes host;  // 4 or 16 bytes
  int prefix = 0;
  bool network = false;  // a cidr

  /// "10.0.0.1", "10.0.0.0/8", "::1". A `network` always has the length of its prefix, and may be written shorter: 10.1 is 10.1.0.0/16.
  static std::optional<Address> of(std::string_view text, bool network);
  static std::optional<Address> of_bytes(BytesView bytes);
  std::string text() const;
  Bytes bytes() const;

  /// This network has the other within it, or is it, where that counts.
  bool contains(const Address& other, bool or_same) const;
};

/// "08:00:2b:01:02:03", which may be written with other separators, or none.
std::optional<Bytes> hardware_address_bytes(std::string_view text);
std::optional<std::string> hardware_address_of(BytesView bytes);

}  // namespace ddb::pg
