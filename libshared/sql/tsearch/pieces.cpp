// Each `..._end(at)` tries one form at byte `at`, and returns the position behind it, or `none`.
#include "sql/tsearch/pieces.hpp"

#include <algorithm>
#include <vector>

#include "sql/tsearch/letters.hpp"

namespace ddb::sql::tsearch {

namespace {

constexpr size_t none = 0;  // no piece is empty

constexpr bool is_among(char32_t c, std::string_view ascii) { return c > 0 && c < 0x80 && ascii.contains(static_cast<char>(c)); }
constexpr bool is_file_letter(char32_t c) { return is_ascii_alnum(c) || c == '_'; }
constexpr bool is_url_letter(char32_t c) { return c > ' ' && c < 0x7f && !is_among(c, "\"<>\\^`{|}"); }
constexpr bool is_hex_digit(char32_t c) { return is_ascii_digit(c) || ((c | 32) >= 'a' && (c | 32) <= 'f'); }
bool is_word_letter(char32_t c) { return is_alphanumeric(c) || is_mark(c); }
bool is_xml_letter(char32_t c) { return is_alphanumeric(c) || is_among(c, ":_.-"); }

class Cutter {
 public:
  explicit Cutter(std::string_view text) : text_{text}, steps_left_{steps_at_least + steps_a_byte * text.size()} {}

  bool has_more() const { return at_ < text_.size(); }
  bool gave_up() const { return steps_left_ == 0; }

  /// The next piece, and its parts.
  const std::vector<Piece>& next() {
    found_.clear();
    const char32_t c = code(at_);
    if (c == '<' && add(PieceKind::tag, tag_end())) return found_;
    if (in_script_) blank();
    else if (is_ascii_digit(c)) from_digit();
    else if (is_alphabetic(c)) from_letter();
    else from_symbol(c);
    return found_;
  }

 private:
  static constexpr size_t steps_at_least = 20'000'000, steps_a_byte = 50;
  static constexpr size_t addresses_nested_max = 100;

  struct Host {
    size_t end = none;
    bool mail = false;  // it is an e-mail address instead
  };

  /// Zero at the end, and once the steps are used up, which ends every loop.
  char32_t code(size_t at) { return spend(1) ? character_at(text_, at).code : 0; }
  bool spend(size_t steps) {
    steps_left_ -= std::min(steps, steps_left_);
    return steps_left_ > 0;
  }
  template <class Property>
  size_t behind(size_t at, Property has) {
    const size_t end = skip(text_, at, has);
    spend(end - at);
    return end;
  }
  std::string_view upto(size_t end) const { return text_.substr(at_, end - at_); }
  bool has_digits(size_t end) const { return std::ranges::any_of(upto(end), is_ascii_digit); }

  bool add(PieceKind kind, size_t end) {
    if (end == none) return false;
    found_.push_back({kind, upto(end)});
    at_ = end;
    return true;
  }

  void blank() {
    const auto continues = [this](char32_t c) {
      return c != '<' && (in_script_ || (!is_alphanumeric(c) && !is_among(c, "-+&/")));
    };
    add(PieceKind::blank, behind(at_ + character_at(text_, at_).size, continues));
  }

  void from_symbol(char32_t c) {
    if ((c == '-' || c == '+') && is_ascii_digit(code(at_ + 1))) return signed_number();
    if (c == '&' && add(PieceKind::entity, entity_end())) return;
    if (c == '/' && add(PieceKind::address, path_end(at_ + 1))) return;
    const bool relative = c == '~' || (c == '.' && !is_file_letter(code(at_ + 1)));
    if (!relative || !add(PieceKind::address, path_end(at_))) blank();
  }

  void from_digit() {
    const size_t digits = behind(at_, is_ascii_digit);
    if (add(PieceKind::number, exponent_end(digits)) || host_or_mail()) return;
    if (is_word_letter(code(digits))) return word();
    if (code(digits) == '/' && add(PieceKind::address, path_end(digits + 1))) return;
    const size_t decimal = fraction_end(digits);
    size_t version = decimal;
    while (fraction_end(version) > version) version = fraction_end(version);
    add(PieceKind::number, version > decimal ? version : std::max(decimal, exponent_end(decimal)));
  }

  void signed_number() {
    const size_t decimal = fraction_end(behind(at_ + 1, is_ascii_digit));
    if (fraction_end(decimal) > decimal) add(PieceKind::blank, at_ + 1);  // a version has no sign
    else add(PieceKind::number, std::max(decimal, exponent_end(decimal)));
  }

  /// Behind ".5"; `at` if there is none.
  size_t fraction_end(size_t at) { return code(at) == '.' && is_ascii_digit(code(at + 1)) ? behind(at + 1, is_ascii_digit) : at; }

  size_t exponent_end(size_t at) {
    if (!is_among(code(at), "eE")) return none;
    at += is_among(code(at + 1), "+-") ? 2 : 1;
    return is_ascii_digit(code(at)) ? behind(at, is_ascii_digit) : none;
  }

  void from_letter() {
    const size_t ascii = behind(at_, is_ascii_letter);
    if (ascii > at_ && host_or_mail()) return;
    if (ascii > at_ && text_.substr(ascii).starts_with("://")) add(PieceKind::protocol, ascii + 3);
    else word();
  }

  /// A word, or what begins with one: a path, an e-mail address or a compound.
  void word() {
    const size_t end = behind(at_, is_word_letter);
    const bool digits = has_digits(end);
    const char32_t after = code(end);
    if (digits && after == '@' && add(PieceKind::address, domain_end(end + 1, 0))) return;
    if (digits || behind(at_, is_ascii_letter) == end) {
      if (after == '/' && add(PieceKind::address, path_end(end + 1))) return;
      if (after == '.' && is_file_letter(code(end + 1)) && add(PieceKind::address, path_end(end + 1))) return;
    }
    size_t whole = end;
    while (code(whole) == '-' && begins_part(whole + 1)) whole = behind(whole + 1, is_word_letter);
    if (whole > end) compound(whole);
    else add(digits ? PieceKind::word_with_digits : PieceKind::word, end);
  }

  /// A number is no part of a compound.
  bool begins_part(size_t at) {
    const size_t letter = behind(at, is_ascii_digit);
    return letter == at ? is_alphabetic(code(at)) : is_word_letter(code(letter));
  }

  void compound(size_t end) {
    found_.push_back({has_digits(end) ? PieceKind::compound_with_digits : PieceKind::compound, upto(end)});
    while (at_ < end) {
      const size_t part = skip(text_, at_, is_word_letter);
      add(has_digits(part) ? PieceKind::word_with_digits : PieceKind::word, part);
      // Also behind the last part, where it is then not the sign of a number.
      if (character_at(text_, at_).code == '-' && is_word_letter(character_at(text_, at_ + 1).code))
        add(PieceKind::blank, at_ + 1);
    }
  }

  bool host_or_mail() {
    const Host host = host_at(at_, 0);
    if (host.end == none) return false;
    const bool has_path = !host.mail && code(host.end) == '/' && is_url_letter(code(host.end + 1));
    const size_t url = has_path ? behind(host.end, is_url_letter) : none;
    if (has_path) found_.push_back({PieceKind::url, upto(url)});
    add(PieceKind::address, host.end);
    add(PieceKind::address, url);
    return true;
  }

  /// Labels joined by . - or _, up to the last that follows a dot and has two or more letters and nothing else.
  Host host_at(size_t at, size_t nested) {
    Host longest;
    for (bool after_dot = false; is_ascii_alnum(code(at));) {
      const size_t end = behind(at, is_ascii_alnum);
      const char32_t after = code(end);
      if (const size_t mail = after == '@' ? domain_end(end + 1, nested) : none; mail != none) return {mail, true};
      if (after_dot && end - at >= 2 && behind(at, is_ascii_letter) == end) {
        if (after == ':' && is_ascii_digit(code(end + 1))) return {behind(end + 1, is_ascii_digit)};
        longest.end = end;
      }
      if (!is_among(after, ".-_")) break;
      after_dot = after == '.';
      at = end + 1;
    }
    return longest;
  }

  /// Behind the @ of an e-mail address.
  size_t domain_end(size_t at, size_t nested) {
    if (nested == addresses_nested_max) steps_left_ = 0;
    const size_t digits = behind(at, is_ascii_digit);
    if (digits > at && exponent_end(digits) != none) return none;
    const Host host = host_at(at, nested + 1);
    return host.mail ? none : host.end;
  }

  /// From where a name, ".", ".." or "~" may begin. A path ends with a name or with "..".
  size_t path_end(size_t at) {
    size_t longest = none;
    for (;; ++at) {
      if (code(at) == '.' && code(at + 1) == '.') {
        at += 2;
        if (at == text_.size() || code(at) == '/' || is_white(code(at))) longest = at;
      } else {
        const bool marked = is_among(code(at), ".~");
        at += marked ? 1 : 0;
        if (is_file_letter(code(at))) longest = at = file_name_end(at);
        else if (!marked) return longest;
      }
      if (code(at) != '/') return longest;
    }
  }

  size_t file_name_end(size_t at) {
    const auto continues = [](char32_t c) { return is_file_letter(c) || c == '-'; };
    for (at = behind(at, continues); code(at) == '.' && is_file_letter(code(at + 1));) at = behind(at + 1, continues);
    return at;
  }

  size_t entity_end() {
    const char32_t first = code(at_ + 1);
    const bool hex = first == '#' && is_among(code(at_ + 2), "xX");
    if (first != '#' && !is_ascii_letter(first) && !is_among(first, ":_")) return none;
    const size_t begin = at_ + (hex ? 3 : first == '#' ? 2 : 1);
    const size_t end = behind(begin, hex ? is_hex_digit : first == '#' ? is_ascii_digit : is_xml_letter);
    return end > begin && code(end) == ';' ? end + 1 : none;
  }

  size_t tag_end() {
    const char32_t first = code(at_ + 1), second = code(at_ + 2);
    if (text_.substr(at_).starts_with("<!--")) {
      const size_t close = text_.find("-->", at_ + 4);
      spend(std::min(close, text_.size()) - at_);
      return close == std::string_view::npos ? none : close + 3;
    }
    if ((first == '!' && is_among(second, "dD")) || (first == '?' && second == 'x')) return attributes_end(at_ + 3);
    if (first == '/' ? !is_ascii_letter(second) : !is_ascii_letter(first) && !is_among(first, ":_")) return none;
    const size_t name = behind(at_ + 2, is_xml_letter);
    const char32_t after = code(name);
    if (after == '/') return code(name + 1) == '>' ? name + 2 : none;
    if (after != '>' && !is_white(after)) return none;
    const std::string opening = lower_case(upto(name));
    if (opening == "<script" || opening == "<style") in_script_ = true;
    if (opening == "</script" || opening == "</style") in_script_ = false;
    return attributes_end(name);
  }

  size_t attributes_end(size_t at) {
    const auto is_plain = [](char32_t c) { return is_ascii_alnum(c) || is_white(c) || is_among(c, "=-_#/:.&?%~"); };
    for (;; ++at) {
      at = behind(at, is_plain);
      const char32_t quote = code(at);
      if (quote == '>') return at + 1;
      if (!is_among(quote, "'\"")) return none;
      for (++at; code(at) != quote; at += code(at) == '\\' ? 2 : 1)
        if (at >= text_.size() || gave_up()) return none;
    }
  }

  std::string_view text_;
  size_t steps_left_;
  size_t at_ = 0;
  bool in_script_ = false;  // or in a style sheet: all but tags is blank
  std::vector<Piece> found_;
};

}  // namespace

Result<void> cut(std::string_view text, const std::function<Result<void>(const Piece&)>& take) {
  for (Cutter cutter{text}; cutter.has_more();) {
    const std::vector<Piece>& pieces = cutter.next();
    if (cutter.gave_up())
      return std::unexpected(Error{Code::too_long, "text is too complex for text search",
                                   "break up its long runs of words and punctuation with spaces"}
                                 .with(SqlState::statement_too_complex));
    for (const Piece& piece : pieces)
      if (auto taken = take(piece); !taken) return taken;
  }
  return {};
}

}  // namespace ddb::sql::tsearch
