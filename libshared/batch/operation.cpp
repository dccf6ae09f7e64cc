#include "batch/operation.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "batch/characters.hpp"
#include "batch/wide_decimal.hpp"

namespace ddb::batch {

namespace {

constexpr size_t concatenated_bytes_max = 1 << 20;

std::optional<Cell> cell_if(bool is_valid, const Cell& cell) { return is_valid ? std::optional{cell} : std::nullopt; }

constexpr unsigned false_bit = 1, true_bit = 2, null_bit = 4;

unsigned truth_bit(const Cell& x) { return x.is_null() ? null_bit : x.number != 0 ? true_bit : false_bit; }

/// `truths`: the bits of all operands.
Cell combine_truths(Op op, unsigned truths) {
  const bool is_decided = (truths & (op == Op::logical_or ? true_bit : false_bit)) != 0;
  return !is_decided && truths >= null_bit ? Cell{} : Cell::of_integer(is_decided != (op == Op::logical_and));
}

std::optional<Cell> apply_logic(Op op, std::span<const Cell> operands) {
  unsigned truths = 0;
  for (const Cell& x : operands) {
    if (!x.is_null() && !is_number(x.type)) return std::nullopt;
    truths |= truth_bit(x.type == Type::real ? Cell::of_integer(x.real() != 0) : x);
  }
  return combine_truths(op, truths);
}

std::optional<Cell> apply_to_reals(Op op, double a, double b) {
  double result = NAN;
  switch (op) {
    case Op::add: result = a + b; break;
    case Op::subtract: result = a - b; break;
    case Op::multiply: result = a * b; break;
    case Op::divide: result = a / b; break;
    case Op::absolute: result = a < 0 ? -a : a; break;  // SQLite keeps -0.0
    case Op::floor: result = std::floor(a); break;
    case Op::ceiling: result = std::ceil(a); break;
    default: break;
  }
  const bool underflows = (op == Op::multiply || op == Op::divide) && result == 0 && a != 0 && b != 0;
  return cell_if(std::isfinite(result) && !underflows, Cell::of_real(result));
}

/// False only if SQLite certainly reads no number from the whole text.
bool may_be_number(std::string_view text) {
  bool has_digit = false;
  char previous = ' ';
  for (const char c : text) {
    if (c == 0) return true;
    if (c >= '0' && c <= '9') has_digit = true;
    else if (c == '+' || c == '-' ? has_digit && ascii_lower(previous) != 'e' : !std::string_view{".eE \t\n\v\f\r"}.contains(c))
      return false;
    previous = c;
  }
  return has_digit;
}

std::optional<Cell> apply_numeric_affinity(const Cell& x) {
  // How SQLite rounds a fraction depends on its version.
  if (x.type == Type::decimal) return cell_if(x.scale == 0, Cell::of_integer(x.number));
  return cell_if(x.type != Type::text || !may_be_number(x.bytes), x);
}

std::optional<Cell> apply_conversion(Op op, const Cell& x) {
  if (op == Op::numeric_affinity) return apply_numeric_affinity(x.parsed());
  if (op == Op::to_text) return x.type == Type::integer ? Cell{Type::decimal, 0, x.number} : cell_if(is_text(x.type), x);
  if (is_number(x.type)) {
    if (op == Op::to_real) return Cell::of_real(x.real());
    if (op == Op::to_number || x.type == Type::integer) return x;
    if (std::abs(x.real()) >= 0x1p63) return std::nullopt;
    return Cell::of_integer(static_cast<int64_t>(x.real()));
  }
  const auto decimal = WideDecimal::of(x);
  if (!decimal) return std::nullopt;
  const WideDecimal whole = *decimal->truncated(0);
  if (op == Op::to_integer || (op == Op::to_number && whole.rounded(decimal->scale)->units == decimal->units))
    return cell_if(whole.narrowed().has_value(), Cell::of_integer(static_cast<int64_t>(whole.units)));
  TextBuffer buffer;
  const std::string_view text = x.text(buffer);
  double real = 0;
  (void)std::from_chars(text.data(), text.data() + text.size(), real);
  return Cell::of_real(real);
}

std::optional<Cell> apply_substring(std::string_view text, std::span<const Cell> bounds) {
  // SQLite takes only 32 bits of each.
  const auto is_count = [](const Cell& x) { return x.type == Type::integer && x.number >= 0 && x.number <= INT32_MAX; };
  if (!std::ranges::all_of(bounds, is_count) || bounds[0].number == 0) return std::nullopt;
  text.remove_prefix(character_bytes(text, bounds[0].number - 1));
  return Cell::of_text(bounds.size() == 1 ? text : text.substr(0, character_bytes(text, bounds[1].number)));
}

}  // namespace

Outcomes Outcomes::of(Op comparison) {
  return {.less = comparison == Op::less || comparison == Op::less_equal || comparison == Op::not_equal,
          .equal = comparison == Op::equal || comparison == Op::less_equal || comparison == Op::greater_equal,
          .greater = comparison == Op::greater || comparison == Op::greater_equal || comparison == Op::not_equal};
}

Operation::Operation(const Step& step) : op_{step.op}, outcomes_{Outcomes::of(step.op)}, argument_{step.argument} {
  if (!step.values.empty()) values_ = *step.cells();
  if (op_ == Op::like) pattern_ = Pattern::compile(values_[0].bytes, values_[1].bytes, static_cast<PatternKind>(argument_));
  if (op_ == Op::in) std::ranges::sort(values_, [&](const Cell& a, const Cell& b) { return compare(a, b, collation()) < 0; });
}

int64_t Operation::look_up(int64_t number) const {
  size_t first = 0;  // of the results that remain possible
  for (size_t count = values_.size() / 2 + 1; count > 1; count -= count / 2)
    first += values_[2 * (first + count / 2) - 1].number <= number ? count / 2 : 0;
  return values_[2 * first].number;
}

std::optional<Cell> Operation::apply(std::span<const Cell> operands) {
  if (op_ == Op::constant) return values_.front();
  const Cell &a = operands.front(), &b = operands.back();
  if (op_ <= Op::logical_not) return apply_logic(op_, operands);
  if (op_ <= Op::greater_equal) return test(a, b);
  if (std::ranges::any_of(operands, &Cell::is_null)) return Cell{};
  if (op_ >= Op::like) return on_texts(operands);
  if (op_ >= Op::from_moment) return on_moment(a);
  if (op_ >= Op::to_decimal) return on_decimals(a, b);
  if (op_ >= Op::to_real) return apply_conversion(op_, a);
  if (a.type == Type::integer && b.type == Type::integer) return on_integers(a.number, b.number);
  return is_number(a.type) && is_number(b.type) ? apply_to_reals(op_, a.real(), b.real()) : std::nullopt;
}

Cell Operation::test(const Cell& a, const Cell& b) const {
  if (is_comparison(op_)) {
    if (a.type == Type::integer && b.type == Type::integer)
      return Cell::of_integer(a.number < b.number ? outcomes_.less : a.number > b.number ? outcomes_.greater : outcomes_.equal);
    return a.is_null() || b.is_null() ? Cell{} : Cell::of_integer(outcomes_.include(compare(a, b, collation())));
  }
  if (op_ <= Op::logical_not) return combine_truths(op_, truth_bit(a) | truth_bit(b));
  if (op_ == Op::in) return find_in_list(a);
  return Cell::of_integer(op_ == Op::is_null ? a.is_null() : compare(a, b, collation()) == 0);
}

Cell Operation::find_in_list(const Cell& x) const {
  if (values_.empty()) return Cell::of_integer(0);
  if (x.is_null()) return {};
  TextBuffer buffer;
  const auto is_less = [&](const Cell& a, const Cell& b) { return compare(a, b, collation()) < 0; };
  if (std::ranges::binary_search(values_, is_text(x.type) ? Cell::of_text(x.text(buffer)) : x, is_less))
    return Cell::of_integer(1);
  return values_.front().is_null() ? Cell{} : Cell::of_integer(0);
}

std::optional<Cell> Operation::on_integers(int64_t a, int64_t b) const {
  if ((op_ == Op::divide || op_ == Op::remainder) && (b == 0 || (a == INT64_MIN && b == -1))) return std::nullopt;
  int64_t result = a;
  bool overflows = false;
  switch (op_) {
    case Op::add: overflows = __builtin_add_overflow(a, b, &result); break;
    case Op::subtract: overflows = __builtin_sub_overflow(a, b, &result); break;
    case Op::multiply: overflows = __builtin_mul_overflow(a, b, &result); break;
    case Op::divide: result = a / b; break;
    case Op::absolute: overflows = a < 0 && __builtin_sub_overflow(0, a, &result); break;
    case Op::remainder: result = a % b; break;
    case Op::bit_and: result = a & b; break;
    case Op::bit_or: result = a | b; break;
    case Op::fit_bits: overflows = !fits_bits(a, argument_); break;
    case Op::floor_divide: result = a / argument_ - (a % argument_ < 0 ? 1 : 0); break;
    case Op::floor_modulo: result = a % argument_ + (a % argument_ < 0 ? argument_ : 0); break;
    case Op::look_up: result = look_up(a); break;
    default: break;
  }
  return cell_if(!overflows, Cell::of_integer(result));
}

std::optional<Cell> Operation::on_decimals(const Cell& left, const Cell& right) {
  const auto a = WideDecimal::of(left), b = &left == &right ? a : WideDecimal::of(right);
  if (!a || !b) return std::nullopt;
  const WideDecimal magnitude = a->units < 0 ? a->negated() : *a;
  std::optional<WideDecimal> result = a;
  switch (op_) {
    case Op::decimal_add: result = a->plus(*b); break;
    case Op::decimal_subtract: result = a->plus(b->negated()); break;
    case Op::decimal_multiply: result = a->times(*b); break;
    case Op::decimal_divide: result = a->divided_by(*b); break;
    case Op::decimal_absolute: result = magnitude; break;
    case Op::decimal_round: result = a->rounded(static_cast<int>(argument_)); break;
    case Op::decimal_truncate: result = a->truncated(static_cast<int>(argument_)); break;
    case Op::decimal_fit: result = magnitude.truncated(0)->units < powers_of_ten[argument_] ? a : std::nullopt; break;
    default: break;
  }
  if (!result) return std::nullopt;
  return result->cell(result_text_);
}

std::optional<Cell> Operation::on_moment(const Cell& x) const {
  const auto type = static_cast<Type>(argument_);
  if (op_ == Op::from_moment) {
    const Cell moment = x.parsed();
    return cell_if(moment.type == type, Cell::of_integer(moment.number));
  }
  if (x.type != Type::integer || !is_in_calendar(x.number)) return std::nullopt;
  if (op_ == Op::to_moment) return Cell{type, 0, type == Type::date ? start_of_day(x.number) : x.number};
  if (op_ == Op::calendar_part) return Cell::of_integer(calendar_part(x.number, static_cast<CalendarPart>(argument_)));
  return Cell::of_integer(op_ == Op::truncate_months ? truncate_months(x.number, argument_) : add_months(x.number, argument_));
}

std::optional<Cell> Operation::on_texts(std::span<const Cell> operands) {
  const bool has_two = op_ == Op::concatenate || op_ == Op::position;
  if (!is_text(operands[0].type) || (has_two && !is_text(operands[1].type))) return std::nullopt;
  TextBuffer buffer;
  std::string_view text = operands[0].text(operand_text_);
  const std::string_view other = has_two ? operands[1].text(buffer) : "";
  if (op_ != Op::concatenate && (!is_plain_text(text) || !is_plain_text(other))) return std::nullopt;
  switch (op_) {
    case Op::like:
      if (!pattern_ || !pattern_->accepts(text)) return std::nullopt;
      return Cell::of_integer(pattern_->matches(text));
    case Op::length: return Cell::of_integer(count_characters(text));
    case Op::substring: return apply_substring(text, operands.subspan(1));
    case Op::position: {
      if (other.size() > Pattern::bytes_max) return std::nullopt;
      const size_t at = text.find(other);
      return Cell::of_integer(at == text.npos ? 0 : count_characters(text.substr(0, at)) + 1);
    }
    case Op::lower:
    case Op::upper:
      result_text_ = text;
      for (const bool lowers = op_ == Op::lower; char& c : result_text_) c = lowers ? ascii_lower(c) : ascii_upper(c);
      return Cell::of_text(result_text_);
    case Op::trim:
      if ((argument_ & 1) != 0) text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
      return Cell::of_text((argument_ & 2) != 0 ? text.substr(0, text.find_last_not_of(' ') + 1) : text);
    case Op::pad:
      text = text.substr(0, character_bytes(text, argument_));
      return Cell::of_text(result_text_.assign(text).append(argument_ - count_characters(text), ' '));
    default:
      if (text.size() + other.size() > concatenated_bytes_max) return std::nullopt;
      return Cell::of_text(result_text_.assign(text).append(other));
  }
}

}  // namespace ddb::batch
