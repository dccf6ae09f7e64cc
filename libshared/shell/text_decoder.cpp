#include "shell/text_decoder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text.hpp"

namespace ddb::shell {

namespace {

constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
constexpr size_t telling_bytes = 4;  // enough to know UTF-16 by

/// A file of another kind, by its first bytes. {} is its name.
struct Kind {
  std::string_view begins;
  std::string_view what;
  std::string_view remedy;
};
constexpr Kind kinds[] = {
    {{"SQLite format 3\0", 16}, "a SQLite database, not text", "ddb-route import {} takes it"},
    {"\x1f\x8b", "compressed by gzip", "zcat {} prints its text"},
    {"BZh91AY&SY", "compressed by bzip2", "bzcat {} prints its text"},
    {{"\xfd"
      "7zXZ\0",
      6},
     "compressed by xz",
     "xzcat {} prints its text"},
    {"\x28\xb5\x2f\xfd", "compressed by zstd", "zstdcat {} prints its text"},
    {"\x04\x22\x4d\x18", "compressed by lz4", "lz4cat {} prints its text"},
    {"\x1f\x9d", "compressed by compress", "zcat {} prints its text"},
    {"LZIP\x01", "compressed by lzip", "lzip -dc {} prints its text"},
    {"7z\xbc\xaf", "a 7-Zip archive", "unpack it"},
    {"PK\x03\x04", "a spreadsheet or another zip archive", "save the spreadsheet as CSV, or unpack the archive"},
    {"\xd0\xcf\x11\xe0", "a spreadsheet or another document of Microsoft Office", "save it as CSV"},
    {"PGDMP", "a PostgreSQL dump that is not plain text", "pg_restore -f - {} prints its SQL"},
    {"PAR1", "a Parquet file", "turn it into CSV"},
    {"%PDF-", "a PDF document, not text", "find what it was made of"},
    {{"\xff\xfe\0\0", 4}, "UTF-32", "iconv -f UTF-32 -t UTF-8 {} prints it as UTF-8"},
    {{"\0\0\xfe\xff", 4}, "UTF-32", "iconv -f UTF-32 -t UTF-8 {} prints it as UTF-8"},
};

/// Bytes of the character that `text` begins with; zero: it is none. `text` may end within it: then it is as long as that.
size_t character_bytes(std::string_view text) {
  const auto byte = [&](size_t i) { return static_cast<unsigned char>(text[i]); };
  if (byte(0) < 0x80) return 1;
  if (byte(0) < 0xc2 || byte(0) > 0xf4) return 0;
  const size_t bytes = byte(0) >= 0xf0 ? 4 : byte(0) >= 0xe0 ? 3 : 2;
  for (size_t i = 1; i < std::min(bytes, text.size()); ++i)
    if ((byte(i) & 0xc0) != 0x80) return 0;
  if (text.size() > 1) {  // too long a form, half a pair of UTF-16, beyond the last character
    if ((byte(0) == 0xe0 && byte(1) < 0xa0) || (byte(0) == 0xed && byte(1) > 0x9f)) return 0;
    if ((byte(0) == 0xf0 && byte(1) < 0x90) || (byte(0) == 0xf4 && byte(1) > 0x8f)) return 0;
  }
  return bytes;
}

}  // namespace

Result<std::string_view> TextDecoder::decode(std::string_view bytes) {
  switch (encoding_) {
    case Encoding::unknown: return decode_first(bytes);
    case Encoding::utf8: return bytes;
    default: return decode_utf16(bytes);
  }
}

Result<std::string_view> TextDecoder::decode_first(std::string_view bytes) {
  held_ += bytes;
  const std::string_view begin = held_;
  std::string magic{begin.substr(0, 16)};
  if (magic.starts_with("BZh") && magic.size() > 3) magic[3] = '9';  // any size of blocks
  for (const Kind& kind : kinds) {
    if (magic.starts_with(kind.begins))
      return fail(Code::bad_data, fmt::format("it is {}", kind.what),
                  fmt::format(fmt::runtime(kind.remedy), name_ == "stdin" ? "FILE" : name_));
  }
  // Who types a short text waits for its answer: a line is enough.
  const bool whole = bytes.empty() || begin.contains('\n');
  const auto may_be = [&](std::string_view other) { return begin.size() < other.size() && other.starts_with(begin); };
  if (!whole && (begin.size() < telling_bytes || std::ranges::any_of(kinds, may_be, &Kind::begins))) return std::string_view{};

  const auto is = [&](size_t i, bool zero) { return i < begin.size() && (begin[i] == '\0') == zero; };
  size_t mark = 0;
  if (begin.starts_with("\xff\xfe")) encoding_ = Encoding::utf16_little, mark = 2;
  else if (begin.starts_with("\xfe\xff")) encoding_ = Encoding::utf16_big, mark = 2;
  else if (is(0, false) && is(1, true) && is(2, false) && is(3, true)) encoding_ = Encoding::utf16_little;
  else if (is(0, true) && is(1, false) && is(2, true) && is(3, false)) encoding_ = Encoding::utf16_big;
  else encoding_ = Encoding::utf8, mark = begin.starts_with(byte_order_mark) ? byte_order_mark.size() : 0;
  text_ = std::exchange(held_, {}).substr(mark);
  if (encoding_ == Encoding::utf8) return text_;
  const std::string first = std::exchange(text_, {});
  return decode_utf16(first);
}

Result<std::string_view> TextDecoder::decode_utf16(std::string_view bytes) {
  const bool ended = bytes.empty();
  held_ += bytes;
  text_.clear();
  const auto unit = [&](size_t at) {
    const auto first = static_cast<unsigned char>(held_[at]);
    const auto second = static_cast<unsigned char>(held_[at + 1]);
    return static_cast<char32_t>(encoding_ == Encoding::utf16_little ? first | second << 8 : first << 8 | second);
  };
  const auto damaged = [&] { return fail(Code::bad_data, "it begins as UTF-16 and does not go on so", "save it as UTF-8"); };
  size_t at = 0;
  while (at + 2 <= held_.size()) {
    const char32_t first = unit(at);
    if (first < 0xd800 || first > 0xdfff) {
      append_utf8(text_, first);
      at += 2;
      continue;
    }
    if (at + 4 > held_.size() && !ended) break;
    if (first > 0xdbff || at + 4 > held_.size() || unit(at + 2) < 0xdc00 || unit(at + 2) > 0xdfff) return damaged();
    append_utf8(text_, 0x10000 + ((first - 0xd800) << 10) + (unit(at + 2) - 0xdc00));
    at += 4;
  }
  held_.erase(0, at);
  if (ended && !held_.empty()) return damaged();
  return text_;
}

void Utf8Watch::feed(std::string_view text) {
  if (bad_line_ != 0) return;
  // Most text is ASCII, which needs no look at each character.
  const bool plain = held_.empty() && std::ranges::none_of(text, [](char c) { return (c & 0x80) != 0; });
  if (plain) {
    line_ += static_cast<size_t>(std::ranges::count(text, '\n'));
    return;
  }
  const std::string joined = held_.empty() ? std::string{} : std::exchange(held_, {}) + std::string{text};
  const std::string_view all = joined.empty() ? text : std::string_view{joined};
  for (size_t at = 0; at < all.size();) {
    const size_t bytes = character_bytes(all.substr(at, telling_bytes));
    if (bytes == 0) {
      bad_line_ = line_;
      return;
    }
    if (at + bytes > all.size()) {
      held_ = all.substr(at);
      return;
    }
    line_ += all[at] == '\n';
    at += bytes;
  }
}

}  // namespace ddb::shell
