// Base64 (RFC 4648), for blobs and for the credentials of HTTP.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"

namespace ddb::hrana {

/// Without padding, which some of Hrana's clients refuse.
void append_base64(std::string& out, BytesView bytes);

/// With or without padding. nullopt: it is not base64.
std::optional<Bytes> from_base64(std::string_view text);

}  // namespace ddb::hrana
