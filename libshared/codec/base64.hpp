// Base64 with the standard alphabet (RFC 4648), by libsodium. Rules for line breaks and for padding of input are the caller's.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"

namespace ddb::codec {

enum class Base64Padding : bool { without, with };

/// Returns a single line.
std::string to_base64(BytesView bytes, Base64Padding padding = Base64Padding::with);

/// Decodes digits without padding, and ignores bits after the last whole byte. Returns nullopt for any other character.
std::optional<Bytes> from_base64_digits(std::string_view digits);

}  // namespace ddb::codec
