#include "codec/pasted_text.hpp"

#include <algorithm>
#include <utility>

namespace ddb::codec {

namespace {

/// `text` begins with its byte order mark. Characters beyond ASCII become question marks.
std::string narrowed_utf16(std::string_view text) {
  const size_t low = text.starts_with('\xff') ? 0 : 1;
  std::string narrow;
  for (size_t at = 2; at + 1 < text.size(); at += 2) {
    const bool is_ascii = text[at + 1 - low] == 0 && (text[at + low] & 0x80) == 0;
    narrow += is_ascii ? text[at + low] : '?';
  }
  return narrow;
}

}  // namespace

std::string plain_text(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) return plain_text(narrowed_utf16(bytes));
  constexpr std::pair<std::string_view, std::string_view> swaps[] = {{"\ufeff", ""}, {"\u200b", ""}, {"\r", ""}, {"\u00a0", " "}};
  std::string text;
  while (!bytes.empty()) {
    const auto* const swap = std::ranges::find_if(swaps, [&](const auto& one) { return bytes.starts_with(one.first); });
    text += swap != std::end(swaps) ? swap->second : bytes.substr(0, 1);
    bytes.remove_prefix(swap != std::end(swaps) ? swap->first.size() : 1);
  }
  return text;
}

std::string without_blanks(std::string_view text) {
  std::string rest{text};
  std::erase_if(rest, [](char c) { return c == ' ' || c == '\t' || c == '\n'; });
  return rest;
}

std::string with_pem_lines(std::string_view text) {
  constexpr std::string_view dashes = "-----";
  constexpr size_t line_size = 64;
  const auto end_of_marker = [&](size_t marker) {
    const size_t closing = marker == text.npos ? marker : text.find(dashes, marker + dashes.size());
    return closing == text.npos ? closing : closing + dashes.size();
  };
  std::string out;
  for (;;) {
    const size_t header = text.find("-----BEGIN "), body = end_of_marker(header);
    const size_t footer = text.find("-----END ", body), end = end_of_marker(footer);
    if (end == text.npos) return out.append(text);
    const std::string base64 = without_blanks(text.substr(body, footer - body));
    if (base64.find_first_of(":#") != std::string::npos) {  // an encrypted key with its headers, or a block that is commented out
      out += text.substr(0, end);
    } else {
      out += text.substr(0, header);
      if (!out.empty() && !out.ends_with('\n')) out += '\n';
      out.append(text.substr(header, body - header)) += '\n';
      for (size_t at = 0; at < base64.size(); at += line_size) out.append(base64, at, line_size) += '\n';
      out += text.substr(footer, end - footer);
    }
    text.remove_prefix(end);
  }
}

}  // namespace ddb::codec
