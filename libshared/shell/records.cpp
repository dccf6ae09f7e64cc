#include "shell/records.hpp"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "cli/text.hpp"
#include "codec/json.hpp"

namespace ddb::shell {

namespace {

using Written = WrittenValue::Kind;

constexpr size_t slack_bytes = 1 << 20;  // taken records in front of the buffer, until they are moved out
constexpr const char* too_long = "it is longer than 16 MB";

int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  return (c | 32) >= 'a' && (c | 32) <= 'f' ? (c | 32) - 'a' + 10 : -1;
}

std::optional<WrittenValue> blob(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  WrittenValue out{Written::blob};
  for (size_t i = 0; i < digits.size(); i += 2) {
    const int high = hex_digit(digits[i]);
    const int low = hex_digit(digits[i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    out.text += static_cast<char>(high << 4 | low);
  }
  return out;
}

/// What stands for a blob in all formats that have no type for it; nullopt: it is text.
std::optional<WrittenValue> written_blob(std::string_view text) { return text.starts_with("\\x") ? blob(text.substr(2)) : std::nullopt; }

/// nullopt: an escape that there is not.
std::optional<WrittenValue> tsv_value(std::string_view field) {
  if (field == "\\N") return WrittenValue{};
  if (field.starts_with("\\x")) return blob(field.substr(2));
  WrittenValue out{Written::word};
  for (size_t i = 0; i < field.size(); ++i) {
    if (field[i] != '\\') {
      out.text += field[i];
      continue;
    }
    if (++i == field.size()) return std::nullopt;
    const size_t known = std::string_view{"tnr\\"}.find(field[i]);
    if (known == std::string_view::npos) return std::nullopt;
    out.text += "\t\n\r\\"[known];
  }
  return out;
}

/// As JSON has them, but for zeros in front.
bool is_number(std::string_view text) {
  double value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error != std::errc::invalid_argument && end == text.data() + text.size() && text.find_first_of("nN") == std::string_view::npos;
}

WrittenValue json_value(codec::JsonReader& in) {
  const char first = in.peek();
  const std::string_view before = in.rest();
  if (first == '"') {
    std::string value = in.string();
    // Text of that look is written with its backslash as a code.
    const bool escaped = before.substr(before.find('"')).starts_with(R"("\\x)");
    auto bytes = escaped ? written_blob(value) : std::nullopt;
    return bytes ? *std::move(bytes) : WrittenValue{Written::text, std::move(value)};
  }
  in.skip();
  std::string text{before.substr(0, before.size() - in.rest().size())};
  if (first == '{' || first == '[') return {Written::text, std::move(text)};
  if (text == "null") return {};
  if (text != "true" && text != "false" && !is_number(text)) in.refuse();
  return {Written::literal, std::move(text)};
}

void parse_json(std::string_view text, Record& record) {
  codec::JsonReader in{text};
  in.object([&](std::string_view name) {
    record.names.emplace_back(name);
    record.fields.push_back(json_value(in));
  });
  if (in.ok() && in.at_end()) return;
  record.trouble = text.starts_with('[') ? "it is an array: jq -c '.[]' makes lines of its objects" : "it is not a JSON object";
}

}  // namespace

void RecordReader::feed(std::string_view bytes) {
  if (begin_ > slack_bytes || begin_ == buffer_.size()) {
    buffer_.erase(0, begin_);
    scanned_ -= begin_;
    begin_ = 0;
  }
  ended_ = bytes.empty();
  buffer_ += bytes;
}

void RecordReader::step(char c) {
  const bool separates = c == style_.separator;
  switch (state_) {
    case State::start: state_ = separates || c == ' ' ? State::start : c == '"' ? State::quoted : State::plain; break;
    case State::plain: state_ = separates ? State::start : State::plain; break;
    case State::quoted: state_ = c == '"' ? State::closing : State::quoted; break;
    case State::closing: state_ = separates ? State::start : c == '"' ? State::quoted : c == ' ' ? State::closed : State::plain; break;
    case State::closed: state_ = separates ? State::start : c == ' ' ? State::closed : State::plain; break;
  }
}

/// The character at scanned_, outside of quotes.
bool RecordReader::ends_line(char c) {
  if (style_.end != '\n') return c == style_.end;
  if (c != '\n' && c != '\r') return false;
  if (line_end_ == LineEnd::unknown) line_end_ = c == '\n' || buffer_[scanned_ + 1] == '\n' ? LineEnd::newline : LineEnd::carriage_return;
  return c == '\n' || line_end_ == LineEnd::carriage_return;
}

bool RecordReader::cut() {
  if (begin_ == scanned_ && !oversized_) first_line_ = line_;
  for (; scanned_ < buffer_.size(); ++scanned_) {
    const char c = buffer_[scanned_];
    if (c == '\r' && line_end_ == LineEnd::unknown && scanned_ + 1 == buffer_.size() && !ended_) return false;  // the next one tells
    const bool quoted = state_ == State::quoted;
    const bool ends = !quoted && ends_line(c);
    if (ends || c == '\n') ++line_;
    if (ends) {
      ++scanned_;
      return true;
    }
    if (has_quotes()) step(c);
    if (scanned_ - begin_ < record_bytes_max) continue;
    oversized_ = true;
    begin_ = scanned_;
  }
  return ended_ && (begin_ < scanned_ || oversized_);
}

/// Each try reads from the start, so the next one waits for twice as many bytes.
bool RecordReader::find_json_layout() {
  const bool last_try = ended_ || buffer_.size() > record_bytes_max;
  if (!last_try && buffer_.size() < 2 * undecided_bytes_) return false;
  const auto lines = has_objects_in_lines(buffer_, last_try);
  undecided_bytes_ = buffer_.size();
  numbers_ = lines && !*lines;
  return layout_known_ = lines.has_value();
}

std::optional<Record> RecordReader::oversized() const {
  if (!oversized_) return std::nullopt;
  Record record;
  record.line = numbers_ ? number_ + 1 : first_line_;
  record.trouble = too_long;
  record.astray = state_ == State::quoted && line_ > first_line_ + 1;
  return record;
}

std::optional<Record> RecordReader::next() {
  if (style_.format == RecordFormat::json && !layout_known_ && !find_json_layout()) return std::nullopt;
  if (numbers_) return next_object();
  if (!cut()) return std::nullopt;
  std::string_view text = std::string_view{buffer_}.substr(begin_, scanned_ - begin_);
  begin_ = scanned_;
  const bool open = state_ == State::quoted;
  state_ = State::start;
  if (text.ends_with(style_.end)) text.remove_suffix(1);
  if (text.ends_with('\r') && !open && style_.end == '\n') text.remove_suffix(1);
  Record record;
  record.astray = open || oversized_;
  if (std::exchange(oversized_, false)) record.trouble = too_long;
  if (open) record.trouble = "a quote that begins a field is never closed";
  if (record.trouble.empty()) record = parse(text);
  record.blank = !record.astray && text.find_first_not_of(' ') == std::string_view::npos;
  record.line = first_line_;
  record.astray = record.astray && line_ > first_line_ + 1;
  return record;
}

Record RecordReader::bad_object(std::string trouble) {
  Record record;
  record.line = ++number_;
  record.trouble = std::move(trouble);
  return record;
}

/// Of those that have no lines of their own.
std::optional<Record> RecordReader::next_object() {
  for (; scanned_ < buffer_.size(); ++scanned_) {
    const auto heard = objects_.hear(buffer_[scanned_]);
    if (heard == JsonObjects::Heard::wrong) {
      scanned_ = begin_ = buffer_.size();  // nobody can tell where the next one begins
      Record record = bad_object("it is no JSON object");
      record.astray = true;
      return record;
    }
    if (heard == JsonObjects::Heard::begins || (heard == JsonObjects::Heard::nothing && !objects_.inside_object())) begin_ = scanned_;
    if (scanned_ - begin_ >= record_bytes_max) {
      oversized_ = true;
      begin_ = scanned_;
    }
    if (heard != JsonObjects::Heard::ends) continue;
    const std::string_view text = std::string_view{buffer_}.substr(begin_, ++scanned_ - begin_);
    begin_ = scanned_;
    if (std::exchange(oversized_, false)) return bad_object(too_long);
    Record record = parse(text);
    record.line = ++number_;
    return record;
  }
  if (!ended_ || objects_.complete()) return std::nullopt;
  Record record = bad_object(objects_.inside_object() ? "an object that begins here is never closed" : "the array has no end");
  record.astray = true;
  objects_ = {};
  return record;
}

Record RecordReader::parse(std::string_view text) const {
  Record record;
  switch (style_.format) {
    case RecordFormat::csv: parse_csv(text, record); break;
    case RecordFormat::tsv: parse_tsv(text, record); break;
    case RecordFormat::json: parse_json(text, record); break;
  }
  if (!record.astray && cli::valid_utf8(text) != text) record.trouble = "it is not UTF-8: iconv -f WINDOWS-1252 -t UTF-8 makes it so, if that is what it is";
  return record;
}

void RecordReader::parse_csv(std::string_view text, Record& record) const {
  const auto behind_blanks = [&](size_t at) { return style_.separator == ' ' ? at : std::min(text.find_first_not_of(' ', at), text.size()); };
  for (size_t at = 0;; ++at) {
    std::string field;
    const size_t quote = behind_blanks(at);
    const bool quoted = has_quotes() && quote < text.size() && text[quote] == '"';
    if (quoted) {
      for (at = quote + 1; text[at] != '"' || (at + 1 < text.size() && text[at + 1] == '"'); ++at) {
        if (text[at] == '"') ++at;
        field += text[at];
      }
      at = behind_blanks(at + 1);
    }
    const size_t end = std::min(text.find(style_.separator, at), text.size());
    if (quoted && end > at) {
      record.trouble = fmt::format("field {} goes on behind its closing quote", record.fields.size() + 1);
      record.astray = true;
      return;
    }
    if (style_.padded && !quoted && !record.fields.empty() && at < end && text[at] == ' ') ++at;
    if (!quoted) field = text.substr(at, end - at);
    auto bytes = quoted || style_.plain ? std::nullopt : written_blob(field);
    const Written kind = quoted ? Written::text : field.empty() ? Written::nothing : Written::word;
    record.fields.push_back(bytes ? *std::move(bytes) : WrittenValue{kind, std::move(field)});
    if (end == text.size()) return;
    at = end;
  }
}

void RecordReader::parse_tsv(std::string_view text, Record& record) const {
  for (size_t at = 0;;) {
    const size_t end = std::min(text.find('\t', at), text.size());
    auto value = tsv_value(text.substr(at, end - at));
    if (!value) {
      record.trouble = fmt::format("field {} has a backslash that means nothing", record.fields.size() + 1);
      return;
    }
    record.fields.push_back(*std::move(value));
    if (end == text.size()) return;
    at = end + 1;
  }
}

}  // namespace ddb::shell
