#include "pg/type/number_pattern.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <cmath>
#include <cstdlib>
#include <utility>
#include <vector>

#include "pg/type/numbers.hpp"
#include "pg/type/pattern_parts.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace number_pattern {
namespace {

enum class Word : uint8_t {
  text,
  comma,
  point,
  zero,
  nine,
  blank,
  exponent,
  fill,
  group,
  currency,
  minus,
  plus,
  brackets,
  roman,
  sign,
  anchored_sign,
  ordinal,
  shift,
  nothing
};
struct Spelling {
  std::string_view name;
  Word id;
};
/// Longer ones before those that they begin with.
constexpr std::array<Spelling, 20> words{
    {{",", Word::comma},    {".", Word::point},    {"0", Word::zero},          {"9", Word::nine},      {"B", Word::blank},
     {"C", Word::nothing},  {"D", Word::point},    {"EEEE", Word::exponent},   {"FM", Word::fill},     {"G", Word::group},
     {"L", Word::currency}, {"MI", Word::minus},   {"PL", Word::plus},         {"PR", Word::brackets}, {"RN", Word::roman},
     {"SG", Word::sign},    {"SP", Word::nothing}, {"S", Word::anchored_sign}, {"TH", Word::ordinal},  {"V", Word::shift}}};

struct Node {
  Word word;
  std::string text;  // as it is written
};

enum class SignPlace : uint8_t { none, before, behind };

/// What the words say together. Places count digits.
struct Pattern {
  std::vector<Node> nodes;
  int whole = 0;
  int behind = 0;
  int shifted = 0;  // behind V: multiplied by ten each
  int first_zero = 0;
  int last_zero = 0;
  int sign_after = 0;  // so many digits stand before S
  SignPlace sign_place = SignPlace::none;
  bool zero = false;     // before the point
  bool blank = false;    // B, before all digits
  std::bitset<32> seen;  // by Word

  bool has(auto... any) const { return (seen[std::to_underlying(any)] || ...); }
  void set(Word word, bool there = true) { seen[std::to_underlying(word)] = there; }
};

/// What is wrong with a word behind those before it; empty: nothing.
std::string_view conflict(const Pattern& p, Word word) {
  using enum Word;
  if (p.has(exponent)) return word == exponent ? "cannot use \"EEEE\" twice" : "\"EEEE\" must be the last pattern used";
  const bool signs = p.has(minus, plus, brackets);
  if (word == nine && p.has(brackets)) return "\"9\" must be ahead of \"PR\"";
  if (word == zero && p.has(brackets)) return "\"0\" must be ahead of \"PR\"";
  if (word == point && p.has(point)) return "multiple decimal points";
  if ((word == point && p.has(shift)) || (word == shift && p.has(point))) return "cannot use \"V\" and decimal point together";
  if (word == anchored_sign && p.has(anchored_sign)) return "cannot use \"S\" twice";
  if (word == anchored_sign && signs) return "cannot use \"S\" and \"PL\"/\"MI\"/\"SG\"/\"PR\" together";
  if (word == minus && p.has(anchored_sign)) return "cannot use \"S\" and \"MI\" together";
  if (word == plus && p.has(anchored_sign)) return "cannot use \"S\" and \"PL\" together";
  if (word == sign && p.has(anchored_sign)) return "cannot use \"S\" and \"SG\" together";
  if (word == brackets && p.has(anchored_sign, minus, plus)) return "cannot use \"PR\" and \"S\"/\"PL\"/\"MI\"/\"SG\" together";
  const bool others = p.blank || signs || p.has(fill, anchored_sign, Word::roman, shift);
  return word == exponent && others ? "\"EEEE\" is incompatible with other formats" : "";
}

void note(Pattern& p, Word word) {
  const bool point = p.has(Word::point);
  if (word == Word::zero && !p.zero && !point) p.zero = true, p.first_zero = p.whole;
  if (word == Word::nine || word == Word::zero)
    ++(word == Word::nine && p.has(Word::shift) ? p.shifted : point ? p.behind : p.whole);
  if (word == Word::zero) p.last_zero = p.whole + p.behind;
  if (word == Word::blank && p.whole == 0 && p.behind == 0) p.blank = true;
  if (word == Word::anchored_sign)
    p.sign_place = point ? SignPlace::behind : SignPlace::before, p.sign_after = point ? 0 : p.whole;
  if (word == Word::sign) p.set(Word::minus), p.set(Word::plus);
  p.set(word);
}

SqlResult<Pattern> pattern_of(std::string_view format) {
  Pattern out;
  while (!format.empty()) {
    const auto* const word = std::ranges::find_if(words, [&](const Spelling& one) { return begins_with_word(format, one.name); });
    if (word == words.end()) {
      for (std::string& text : take_pattern_text(format)) out.nodes.push_back({Word::text, std::move(text)});
      continue;
    }
    if (const auto wrong = conflict(out, word->id); !wrong.empty()) return refuse("42601", std::string{wrong});
    note(out, word->id);
    out.nodes.push_back({word->id, std::string{format.substr(0, word->name.size())}});
    format.remove_prefix(word->name.size());
  }
  return out;
}

std::string roman(const Decimal& number) {
  constexpr int most = 3999;
  constexpr size_t width = 15;
  const int64_t whole = number.rounded(0).integer().value_or(0);
  return whole < 1 || whole > most ? std::string(width, '#') : roman_numeral(whole);
}

/// " 1.23e+04"; of 9.999 "10.00e+00", as PostgreSQL has it.
std::string scientific(const Decimal& number, int places) {
  const int exponent = number.is_zero() ? 0 : number.whole_digits() - 1;
  std::string digits = number.rounded(places - exponent).text();
  std::erase_if(digits, [](char c) { return c == '.' || c == '-'; });
  digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size()));
  const size_t whole = number.rounded(places - exponent).whole_digits() > exponent + 1 ? 2 : 1;
  digits.resize(static_cast<size_t>(places) + whole, '0');
  if (places > 0) digits.insert(whole, ".");
  return fmt::format("{}{}e{}{:02}", number.is_negative() ? '-' : ' ', digits, exponent < 0 ? '-' : '+', std::abs(exponent));
}

/// Digit by digit, as PostgreSQL's NUM_processor() does (formatting.c): it is what the corner cases come from.
class Writer {
 public:
  Writer(Pattern pattern, std::string digits, bool negative, int spaces)
      : p_{std::move(pattern)}, digits_{std::move(digits)}, negative_{negative}, spaces_{spaces} {}

  std::string write() {
    begin();
    for (const Node& node : p_.nodes) {
      if (ended_) break;
      switch (node.word) {
        case Word::nine:
        case Word::zero:
        case Word::point: digit(node.word); break;
        case Word::comma:
        case Word::group: mark(',', begun_); break;
        case Word::currency: out_ += ' '; break;
        case Word::ordinal:
          if (digits_.starts_with('#') || negative_ || p_.has(Word::point)) break;
          out_ += node.text == "TH" ? std::string{ordinal_ending(digits_)} : sql::to_lower(ordinal_ending(digits_));
          break;
        case Word::minus: mark('-', negative_); break;
        case Word::plus: mark('+', !negative_); break;
        case Word::sign: out_ += negative_ ? '-' : '+'; break;
        case Word::text: out_ += node.text; break;
        default: break;
      }
    }
    return out_;
  }

 private:
  void begin() {
    if (p_.has(Word::plus, Word::minus)) {
      signed_ = p_.has(Word::minus);
    } else {
      if (!negative_ && p_.has(Word::fill)) p_.set(Word::brackets, false);
      signed_ = !negative_ && p_.has(Word::fill) && !p_.has(Word::anchored_sign);
      if (p_.sign_place == SignPlace::before && p_.whole == p_.sign_after) p_.sign_place = SignPlace::behind;
    }
    count_ = p_.behind + p_.whole - 1;
    const size_t point = digits_.find('.');
    if (p_.has(Word::fill) && p_.has(Word::point) && point != std::string::npos) {
      const size_t last = digits_.find_last_not_of('0');
      last_ = std::max(last, point);
      const int zeros = p_.last_zero - spaces_;
      if (zeros > 0) last_ = std::max(last_, std::min(digits_.size() - 1, static_cast<size_t>(zeros)));
    }
    if (!signed_ && spaces_ == 0) ++count_;
  }

  void digit(Word word) {
    begun_ = false;
    sign_before();
    const bool zero = p_.zero && p_.first_zero <= place_;
    if (place_ >= spaces_) one_digit(word);
    else if (zero) out_ += '0', begun_ = true;
    else if (!p_.has(Word::fill)) out_ += ' ';
    sign_behind();
    ++place_;
  }

  void sign_before() {
    const bool reached = place_ >= spaces_ || (p_.zero && p_.first_zero == place_);
    if (signed_ || !reached || (hides_zero() && !ends_at_point())) return;
    if (p_.has(Word::anchored_sign)) {
      if (p_.sign_place != SignPlace::before) return;
      out_ += negative_ ? '-' : '+';
    } else if (p_.has(Word::brackets)) {
      out_ += negative_ ? '<' : ' ';
    } else {
      mark('-', negative_);
    }
    signed_ = true;
  }

  void sign_behind() {
    int end = count_ + (spaces_ > 0 ? 1 : 0) + (p_.has(Word::point) ? 1 : 0);
    if (last_ != std::string::npos && last_ == at_) end = place_;
    if (place_ + 1 != end) return;
    if (signed_ && p_.has(Word::brackets)) out_ += negative_ ? '>' : ' ';
    else if (p_.has(Word::anchored_sign) && p_.sign_place == SignPlace::behind) out_ += negative_ ? '-' : '+';
  }

  void one_digit(Word word) {
    const char next = at_ < digits_.size() ? digits_[at_] : '\0';
    if (next == '.') {
      out_ += '.';
    } else if (last_ != std::string::npos && at_ > last_ && word != Word::zero) {
      // FM leaves it out
    } else if (hides_zero()) {
      if (!p_.has(Word::fill)) out_ += ' ';
      else if (ends_at_point()) out_ += '0';
    } else if (next == '\0') {
      ended_ = true;
    } else {
      out_ += next;
      begun_ = true;
    }
    if (next != '\0') ++at_;
  }

  bool hides_zero() const { return !p_.zero && at_ == 0 && digits_.starts_with('0') && p_.behind != 0; }  // of 0.1
  bool ends_at_point() const { return last_ != std::string::npos && digits_[last_] == '.'; }
  void mark(char sign, bool shown) {
    if (shown) out_ += sign;
    else if (!p_.has(Word::fill)) out_ += ' ';
  }

  Pattern p_;
  std::string digits_;  // "123.45", without a sign
  bool negative_;
  int spaces_;  // before the first digit
  size_t at_ = 0;
  size_t last_ = std::string::npos;  // that FM leaves
  int place_ = 0;
  int count_ = 0;
  bool signed_ = false;  // there is no sign to write any more
  bool begun_ = false;   // the last place had a digit
  bool ended_ = false;   // there was none for it: PostgreSQL's text ends there, whatever follows
  std::string out_;
};

/// A number that is rounded already.
std::string with_digits(Pattern pattern, std::string text) {
  const bool negative = text.starts_with('-');
  if (negative) text.erase(0, 1);
  const auto size = static_cast<int>(std::min(text.find('.'), text.size()));
  if (size > pattern.whole) {
    text.assign(static_cast<size_t>(pattern.whole + pattern.behind) + 1, '#');
    text[static_cast<size_t>(pattern.whole)] = '.';
  }
  const int spaces = std::max(pattern.whole - size, 0);
  return Writer{std::move(pattern), std::move(text), negative, spaces}.write();
}

std::string in_roman(const Pattern& pattern, const std::string& number) {
  std::string out;
  for (const Node& node : pattern.nodes) {
    if (node.word == Word::text) out += node.text;
    else if (node.word == Word::currency) out += ' ';
    else if (node.word == Word::group || node.word == Word::comma) out += pattern.has(Word::fill) ? "" : " ";
    else if (node.word == Word::roman)
      out += fmt::format("{:>{}}", node.text == "rn" ? sql::to_lower(number) : number, pattern.has(Word::fill) ? 0 : 15);
  }
  return out;
}

/// Digit by digit, too.
class Reader {
 public:
  Reader(Pattern pattern, std::string_view text) : p_{std::move(pattern)}, text_{text} {}

  std::string read() {
    for (const Node& node : p_.nodes) {
      if (done()) break;
      bool taken = false;
      switch (node.word) {
        case Word::nine:
        case Word::zero:
        case Word::point: digit(node.word), taken = true; break;
        case Word::comma:
        case Word::group: taken = next() == ',' && !(p_.has(Word::fill) && digits_.empty()); break;
        case Word::currency: skip(1); break;
        case Word::ordinal: skip(2); break;
        case Word::minus:
        case Word::plus:
        case Word::sign: taken = mark(node.word); break;
        case Word::text: skip_character(); break;
        default: break;
      }
      if (taken) ++at_;
    }
    if (digits_.ends_with('.')) digits_.pop_back();
    return (sign_ == '-' ? "-" : "") + digits_;
  }

  int places() const { return places_; }

 private:
  char next() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  bool done() const { return at_ >= text_.size(); }
  void skip(size_t count) {  // what is no part of a number
    for (; count > 0 && !done() && !std::string_view{"0123456789.,+-"}.contains(next()); --count) skip_character();
  }
  void skip_character() { at_ = behind_characters(text_, at_, 1); }

  void digit(Word word) {
    if (next() == ' ') ++at_;
    if (done()) return;
    sign_before(word);
    if (done()) return;
    bool read = false;
    if (sql::is_digit(next())) {
      if (point_ && places_ == p_.behind) return;
      digits_ += next();
      ++(point_ ? places_ : whole_);
      read = true;
    } else if (p_.has(Word::point) && !point_ && next() == '.') {
      digits_ += '.';
      point_ = read = true;
    }
    sign_behind(read);
  }

  void sign_before(Word word) {
    if (sign_ != ' ' || word == Word::point || whole_ + places_ > 0) return;
    if (next() == '-' || (p_.has(Word::brackets) && next() == '<')) sign_ = '-', ++at_;
    else if (next() == '+') sign_ = '+', ++at_;
  }

  void sign_behind(bool read) {
    if (sign_ != ' ' || whole_ + places_ == 0) return;
    const auto is_sign = [](char c) { return c == '-' || c == '+'; };
    if (p_.has(Word::anchored_sign) && read && at_ + 1 < text_.size()) {
      if (is_sign(text_[at_ + 1])) sign_ = text_[++at_];
    } else if (!read && !p_.has(Word::anchored_sign) && p_.has(Word::plus, Word::minus) && is_sign(next())) {
      sign_ = next();
    }
  }

  /// Whether the character here belongs to the word.
  bool mark(Word word) {
    const char c = next();
    if ((word == Word::minus && c == '-') || (word == Word::plus && c == '+') || (word == Word::sign && (c == '-' || c == '+')))
      return sign_ = c, true;
    skip(1);
    return false;
  }

  Pattern p_;
  std::string_view text_;
  size_t at_ = 0;
  char sign_ = ' ';
  std::string digits_;
  int whole_ = 0;
  int places_ = 0;
  bool point_ = false;
};

}  // namespace
}  // namespace number_pattern

SqlResult<std::string> number_by_pattern(const Decimal& number, std::string_view format) {
  auto pattern = number_pattern::pattern_of(format);
  if (!pattern) return std::unexpected(pattern.error());
  if (pattern->has(number_pattern::Word::exponent)) return number_pattern::scientific(number, pattern->behind);
  if (pattern->has(number_pattern::Word::roman)) return number_pattern::in_roman(*pattern, number_pattern::roman(number));
  const Decimal shown = number.times(Decimal::power_of_ten(pattern->shifted));
  pattern->whole += pattern->shifted;
  std::string text = shown.rounded(pattern->behind).text();
  return number_pattern::with_digits(*std::move(pattern), std::move(text));
}

SqlResult<std::string> number_by_pattern(double number, std::string_view format, int digits) {
  auto pattern = number_pattern::pattern_of(format);
  if (!pattern) return std::unexpected(pattern.error());
  if (pattern->has(number_pattern::Word::exponent) && !std::isfinite(number))
    return fmt::format(" {:#<{}}.{:#<{}}", "", pattern->whole, "", pattern->behind + 4);
  if (pattern->has(number_pattern::Word::exponent)) return fmt::format("{: .{}e}", number, pattern->behind);
  if (pattern->has(number_pattern::Word::roman))
    return number_by_pattern(Decimal::of(std::nearbyint(number)).value_or(Decimal{}), format);
  const double shown = number * std::pow(10.0, pattern->shifted);
  pattern->whole += pattern->shifted;
  if (!std::isfinite(shown)) {
    const std::string name{std::isnan(shown) ? "NaN" : infinity_text(shown)};
    if (digits > 0) pattern->behind = std::clamp(digits - (std::isnan(shown) ? 3 : 8), 0, pattern->behind);
    return number_pattern::with_digits(*std::move(pattern), name);
  }
  const auto size = static_cast<int>(fmt::format("{:.0f}", std::abs(shown)).size());
  pattern->behind = std::clamp(digits - size, 0, pattern->behind);
  std::string text = fmt::format("{:.{}f}", shown, pattern->behind);
  return number_pattern::with_digits(*std::move(pattern), std::move(text));
}

SqlResult<std::string> read_number_by_pattern(std::string_view text, std::string_view format) {
  auto pattern = number_pattern::pattern_of(format);
  if (!pattern) return std::unexpected(pattern.error());
  if (pattern->has(number_pattern::Word::exponent)) return refuse("0A000", "\"EEEE\" not supported for input");
  if (pattern->has(number_pattern::Word::roman)) return refuse("0A000", "\"RN\" not supported for input");
  const int whole = pattern->whole;
  const int shifted = pattern->shifted;
  number_pattern::Reader reader{*std::move(pattern), text};
  const std::string digits = reader.read();
  const auto number = Decimal::of(digits);
  if (!number)
    return refuse("22P02", fmt::format("invalid input syntax for type numeric: \"{}\"", digits.empty() ? " " : digits));
  const auto fits = in_precision(*number, whole + shifted + reader.places(), reader.places());
  if (!fits) return std::unexpected(fits.error());
  return shifted == 0 ? fits->text() : fits->divided_by(Decimal::power_of_ten(shifted)).text();
}

}  // namespace ddb::pg
