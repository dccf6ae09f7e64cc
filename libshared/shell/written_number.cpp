#include "shell/written_number.hpp"

#include <algorithm>

#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

using sql::is_digit;

/// Bytes of what may stand between thousands at the start of `text`; zero: none does.
size_t group_mark(std::string_view text, char decimal) {
  for (const std::string_view mark : {" ", "'", "\u00a0", "\u202f", "\u2009", "\u2019"})
    if (text.starts_with(mark)) return mark.size();
  return text.starts_with(decimal == ',' ? '.' : ',') ? 1 : 0;
}

/// A text that is being read from its front.
class Digits {
 public:
  Digits(std::string_view text, std::string& out) : text_{text}, out_{out} {}

  size_t take() {
    const auto end = std::ranges::find_if_not(text_, is_digit);
    const auto digits = static_cast<size_t>(end - text_.begin());
    out_ += text_.substr(0, digits);
    text_.remove_prefix(digits);
    return digits;
  }
  bool skip(std::string_view what) {
    if (what.empty() || !text_.starts_with(what)) return false;
    text_.remove_prefix(what.size());
    return true;
  }
  void take_sign() {
    if (skip("-")) out_ += '-';
    else skip("+");
  }
  /// What follows the first group: the same mark all along, and three digits; two in all but the last of 1,00,000.
  bool take_groups(std::string_view mark) {
    size_t digits = 3;
    while (skip(mark)) {
      digits = take();
      if (digits < 2 || digits > 3) return false;
    }
    return digits == 3;
  }
  std::string_view rest() const { return text_; }

 private:
  std::string_view text_;
  std::string& out_;
};

std::optional<std::string> read_number(std::string_view text, char decimal, bool grouped) {
  const size_t begin = std::min(text.find_first_not_of(' '), text.size());
  std::string out;
  Digits digits{text.substr(begin, text.find_last_not_of(' ') + 1 - begin), out};
  digits.take_sign();
  const bool zero = digits.rest().starts_with('0');
  const size_t whole = digits.take();
  if (grouped && whole > 0 && whole < 4 && !zero &&
      !digits.take_groups(digits.rest().substr(0, group_mark(digits.rest(), decimal))))
    return std::nullopt;
  size_t decimals = 0;
  if (digits.skip({&decimal, 1})) {
    out += '.';
    decimals = digits.take();
  }
  if (whole + decimals == 0) return std::nullopt;
  if (digits.skip("e") || digits.skip("E")) {
    out += 'e';
    digits.take_sign();
    if (digits.take() == 0) return std::nullopt;
  }
  return digits.rest().empty() ? std::optional{out} : std::nullopt;
}

}  // namespace

std::optional<std::string> number_of(std::string_view text, char decimal) { return read_number(text, decimal, true); }

NumberLook look_of(std::string_view text) {
  const bool with_comma = number_of(text, ',').has_value();
  if (read_number(text, '.', false)) return with_comma && text.contains('.') ? NumberLook::thousands : NumberLook::number;
  return with_comma || number_of(text, '.') ? NumberLook::otherwise : NumberLook::text;
}

char sure_decimal_mark(std::string_view text) {
  constexpr size_t number_bytes = 40, unit_bytes = 5;
  if (text.size() > number_bytes || text.find_first_of(".,") == std::string_view::npos) return '\0';
  const size_t first = text.find_first_of("0123456789"), end = text.find_last_of("0123456789") + 1;
  if (first > unit_bytes || text.size() - end > unit_bytes || text.find_first_of("[{(") != std::string_view::npos) return '\0';
  const std::string_view number = text.substr(first, end - first);
  const bool with_comma = number_of(number, ',').has_value();
  const char mark = with_comma ? ',' : '.';
  return with_comma != number_of(number, '.').has_value() && number.contains(mark) ? mark : '\0';
}

}  // namespace ddb::shell
