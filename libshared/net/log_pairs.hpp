// Formats events as key=value pairs, for code that logs through a callback.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace ddb::net {

/// In quotes unless it is one plain word, so that no text of a client's can add pairs. The log escapes control characters.
inline std::string log_value(std::string_view text) {
  const auto is_plain = [](char c) { return c > ' ' && c < 0x7f && c != '"' && c != '=' && c != '\\'; };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string{text};
  std::string out = "\"";
  for (const char c : text) out.append(c == '"' || c == '\\' ? 1 : 0, '\\') += c;
  return out += '"';
}

/// `peer`: HOST:PORT. The port is left out, so that the lines of a client that keeps trying are equal, and can be counted.
inline std::string refusal_line(std::string_view peer, std::string_view reason) {
  if (reason.starts_with(peer)) reason.remove_prefix(std::min(reason.size(), reason.find_first_not_of(": ", peer.size())));
  return "event=refused peer=" + log_value(peer.substr(0, peer.rfind(':'))) + " reason=" + log_value(reason);
}

}  // namespace ddb::net
