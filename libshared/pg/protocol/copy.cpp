#include "pg/protocol/copy.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "pg/define/names.hpp"
#include "pg/type/cut.hpp"

namespace ddb::pg {

namespace {

constexpr size_t slack_bytes = 64 << 10;  // taken lines in front of the buffer, until they are moved out

std::unexpected<SqlError> bad_row(std::string message) { return refuse("22P04", std::move(message)); }

constexpr std::string_view control_letters = "btnvfr";  // that stand for the bytes from \b to \r

/// The character behind a backslash at `text[at]`, which moves on to its last byte.
char escaped(std::string_view text, size_t& at) {
  if (const size_t control = control_letters.find(text[at]); control != text.npos) return static_cast<char>('\b' + control);
  const std::string_view number = text[at] == 'x' ? text.substr(at + 1, 2) : text.substr(at, 3);
  unsigned value = 0;
  const auto [end, failed] = std::from_chars(number.data(), number.data() + number.size(), value, text[at] == 'x' ? 16 : 8);
  if (failed != std::errc{}) return text[at];
  at = static_cast<size_t>(end - text.data()) - 1;
  return static_cast<char>(value);
}

}  // namespace

SqlResult<void> check_forced(const CopyCommand& options, const std::vector<std::string>& columns) {
  for (const auto* const names : {&options.force_quote, &options.force_not_null, &options.force_null})
    for (const std::string& name : *names)
      if (!is_named(columns, name)) return refuse("42P10", fmt::format("forced column \"{}\" not referenced by COPY", name));
  return {};
}

SqlResult<void> CopyReader::expect(std::vector<std::string> columns) {
  columns_ = std::move(columns);
  return check_forced(options_, columns_);
}

/// Of the next field in CSV, which has the text of NULL.
bool CopyReader::is_null_text(bool was_quoted) const {
  if (fields_.size() >= columns_.size()) return !was_quoted;
  const std::string& name = columns_[fields_.size()];
  return was_quoted ? is_named(options_.force_null, name) : !is_named(options_.force_not_null, name);
}

void CopyReader::feed(std::string_view bytes) {
  if (begin_ > slack_bytes || begin_ == buffer_.size()) {
    buffer_.erase(0, begin_);
    scanned_ -= begin_;
    begin_ = 0;
  }
  if (!ended_) buffer_ += bytes;
}

/// Without its newline. In CSV a newline within quotes ends no line; in text an escaped one does not either.
std::optional<std::string_view> CopyReader::take_line() {
  const std::string_view unseen = std::string_view{buffer_}.substr(scanned_);
  const std::string_view likely = unseen.substr(0, unseen.find('\n'));
  if (!quoted_ && !likely.contains(options_.csv ? options_.quote : '\\')) scanned_ += likely.size();
  for (; scanned_ < buffer_.size(); ++scanned_) {
    const char c = buffer_[scanned_];
    if (options_.csv && c == options_.quote) quoted_ = !quoted_;  // an escaped quote opens and closes
    if (options_.csv ? quoted_ && options_.escape != options_.quote && c == options_.escape : c == '\\') {
      if (scanned_ + 1 == buffer_.size() && !finished_) return std::nullopt;
      ++scanned_;
      continue;
    }
    if (c != '\n' || quoted_) continue;
    const std::string_view line{buffer_.data() + begin_, scanned_ - begin_};
    begin_ = ++scanned_;
    return line;
  }
  scanned_ = buffer_.size();
  if (!finished_ || begin_ == buffer_.size()) return std::nullopt;
  const std::string_view line{buffer_.data() + begin_, buffer_.size() - begin_};
  begin_ = buffer_.size();
  return line;
}

/// The header comes with the first one.
SqlResult<std::optional<CopyRow>> CopyReader::binary_row() {
  Cut in{std::string_view{buffer_}.substr(begin_)};
  if (line_ == 0) {
    if (in.take(copy_signature.size()) != copy_signature && in.good()) return bad_row("COPY file signature not recognized");
    (void)in.number();
    (void)in.take(in.number());
  }
  const uint32_t width = in.number(2);
  ended_ = in.good() && width == UINT16_MAX;
  for (uint32_t i = 0; i < width && in.good() && !ended_; ++i) {
    const uint32_t size = in.number();
    fields_.push_back(size == UINT32_MAX ? std::nullopt : std::optional{in.take(size)});
  }
  if (!in.good() && finished_ && begin_ < buffer_.size()) return bad_row("unexpected EOF in COPY data");
  if (!in.good() || ended_) return std::nullopt;
  scanned_ = begin_ = buffer_.size() - in.rest().size();
  ++line_;
  return fields_;
}

SqlResult<std::optional<CopyRow>> CopyReader::next() {
  fields_.clear();
  if (options_.binary) {
    auto row = ended_ ? SqlResult<std::optional<CopyRow>>{std::nullopt} : binary_row();
    if (row && !*row && !ended_ && buffer_.size() - begin_ > row_bytes_max) return refuse("54000", "a row of COPY is longer than 64 MB");
    return row;
  }
  for (;;) {
    auto line = ended_ ? std::nullopt : take_line();
    if (line ? line->size() > row_bytes_max : !ended_ && buffer_.size() - begin_ > row_bytes_max)
      return refuse("54000", "a row of COPY is longer than 64 MB");
    if (!line) {
      if (quoted_ && finished_) return bad_row("unterminated CSV quoted field");
      return std::nullopt;
    }
    ++line_;
    if (line->ends_with('\r')) line->remove_suffix(1);
    if (*line == "\\.") {
      ended_ = true;
      continue;
    }
    const bool is_header = line_ == 1 && options_.header;
    if (is_header && !options_.matches_header) continue;
    unescaped_.clear();
    unescaped_.reserve(line->size());
    if (!options_.csv) cut_text(*line);
    else if (auto cut = cut_csv(*line); !cut) return std::unexpected(cut.error());
    if (!is_header) return fields_;
    if (!std::ranges::equal(fields_, columns_, [](const auto& field, std::string_view name) { return field == name; }))
      return bad_row(fmt::format("the header line does not name the columns {}", fmt::join(columns_, ", ")));
    fields_.clear();
  }
}

void CopyReader::cut_text(std::string_view line) {
  for (size_t begin = 0;;) {
    size_t end = begin;
    bool escapes = false;
    for (; end < line.size() && line[end] != options_.delimiter; ++end)
      if (line[end] == '\\') escapes = true, ++end;
    end = std::min(end, line.size());
    const std::string_view raw = line.substr(begin, end - begin);
    if (raw == options_.null) {
      fields_.emplace_back();
    } else if (!escapes) {
      fields_.emplace_back(raw);
    } else {
      const size_t from = unescaped_.size();
      for (size_t i = 0; i < raw.size(); ++i) {
        const bool escape = raw[i] == '\\' && i + 1 < raw.size();
        unescaped_ += escape ? escaped(raw, ++i) : raw[i];
      }
      fields_.emplace_back(std::string_view{unescaped_}.substr(from));
    }
    if (end == line.size()) return;
    begin = end + 1;
  }
}

SqlResult<void> CopyReader::cut_csv(std::string_view line) {
  for (size_t at = 0;; ++at) {
    const size_t from = unescaped_.size();
    bool was_quoted = false;
    bool inside = false;
    for (; at < line.size() && (inside || line[at] != options_.delimiter); ++at) {
      const bool escapes = inside && line[at] == options_.escape && at + 1 < line.size() &&
                           (line[at + 1] == options_.quote || line[at + 1] == options_.escape);
      if (escapes) {
        unescaped_ += line[++at];
      } else if (line[at] == options_.quote) {
        inside = !inside;
        was_quoted = true;
      } else {
        unescaped_ += line[at];
      }
    }
    if (inside) return bad_row("unterminated CSV quoted field");
    const std::string_view field = std::string_view{unescaped_}.substr(from);
    fields_.push_back(field == options_.null && is_null_text(was_quoted) ? std::nullopt : std::optional{field});
    if (at >= line.size()) return {};
  }
}

void put_copy_field(Bytes& out, const CopyCommand& options, bool first, const std::optional<std::string_view>& text,
                    bool forces_quotes) {
  if (!first) out += options.delimiter;
  if (!text) {
    out += options.null;
    return;
  }
  if (options.csv) {
    const bool special = text->find_first_of(std::string{options.delimiter, options.quote, '\n', '\r'}) != text->npos;
    if (!forces_quotes && !special && *text != options.null && *text != "\\.") {
      out += *text;
      return;
    }
    out += options.quote;
    for (const char c : *text) {
      if (c == options.quote || c == options.escape) out += options.escape;
      out += c;
    }
    out += options.quote;
    return;
  }
  for (const char c : *text) {
    const bool control = c >= '\b' && c <= '\r';
    if (control || c == '\\' || c == options.delimiter) out += '\\';
    out += control ? control_letters[static_cast<size_t>(c - '\b')] : c;
  }
}

}  // namespace ddb::pg
