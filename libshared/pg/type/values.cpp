#include "pg/type/values.hpp"

#include <fmt/format.h>

#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>
#include <functional>
#include <limits>
#include <optional>

#include "base/assert.hpp"
#include "base/text.hpp"
#include "pg/type/address.hpp"
#include "pg/type/array.hpp"
#include "pg/type/bits.hpp"
#include "pg/type/cut.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/geometry.hpp"
#include "pg/type/hstore.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/json.hpp"
#include "pg/type/json_path.hpp"
#include "pg/type/ltree.hpp"
#include "pg/type/money.hpp"
#include "pg/type/multirange.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/numeric.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/search.hpp"
#include "pg/type/tid.hpp"
#include "pg/type/written_time.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::pg {

namespace {

using codec::BlobView;
using codec::Value;
using codec::ValueView;

std::unexpected<SqlError> invalid(uint32_t type, std::string_view text) { return invalid_input(type_of(type).words, text); }
std::unexpected<SqlError> out_of_range(uint32_t type, std::string_view value, std::string hint = {}) {
  return refuse("22003", fmt::format("value \"{}\" is out of range for type {}", value, type_of(type).words), std::move(hint));
}
std::unexpected<SqlError> no_binary(uint32_t type, const ValueView& value) {
  const std::string shown = text_of_value(oid::unknown, value);
  return refuse("22P03", fmt::format("the value \"{}\" has no binary form of type {}", shown, type_of(type).words),
                "SQLite stores any value in any column: ask for the text format");
}

SqlResult<Value> integer_of(std::string_view text, uint32_t type) {
  std::string_view digits = !text.empty() && text.front() > ' ' && text.back() > ' ' ? text : trimmed(text);
  if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
  int64_t value = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value);
  if (digits.empty() || end != digits.end()) return invalid(type, text);
  if (type == oid::oid && value < 0 && value >= INT32_MIN) value += int64_t{1} << 32;
  if (error == std::errc::result_out_of_range || !fits_type(value, type)) return out_of_range(type, text);
  if (error != std::errc{}) return invalid(type, text);
  return value;
}

SqlResult<Value> real_of(std::string_view text, uint32_t type) {
  std::string_view digits = trimmed(text);
  if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
  double value = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value);  // "inf" and "nan" in any case, too
  if (digits.empty() || end != digits.end() || error == std::errc::invalid_argument) return invalid(type, text);
  if (error != std::errc{}) return out_of_range(type, text);
  if (std::isnan(value))
    return std::string{"NaN"};  // SQLite has NULL for it; as text it equals itself and is above all numbers, as in PostgreSQL
  if (type != oid::float4) return value;
  const auto narrow = number_in<float>(digits);  // rounding the double would round twice
  return narrow ? SqlResult<Value>{double{*narrow}} : out_of_range(type, text);
}

/// SQLite's numbers where they hold it exactly; else the text, which stays what it is.
SqlResult<Value> numeric_of(std::string_view text) {
  const std::string_view digits = trimmed(text);
  if (const auto integer = number_in<int64_t>(digits)) return *integer;
  auto real = real_of(text, oid::numeric);
  if (!real) return Decimal::of(digits) ? SqlResult<Value>{std::string{digits}} : real;
  if (digits.size() > std::numeric_limits<double>::digits10) return std::string{digits};
  return real;
}

SqlResult<Value> boolean_of(std::string_view text) {
  const std::string word = sql::to_lower(trimmed(text));
  for (const std::string_view yes : {"true", "yes", "on", "1"}) {
    if (!word.empty() && yes.starts_with(word) && word != "o") return int64_t{1};
  }
  for (const std::string_view no : {"false", "no", "off", "0"}) {
    if (!word.empty() && no.starts_with(word) && word != "o") return int64_t{0};
  }
  return invalid(oid::boolean, text);
}

/// Dates and times are kept in one form, so that they compare. Most are written in it, or nearly so.
SqlResult<Value> moment_of_text(std::string_view text, uint32_t type, const Zone& zone) {
  const std::string_view written = trimmed(text);
  const auto plain = type == oid::date ? date_number(written) : type == oid::time ? time_number(written) : std::nullopt;
  if (plain) return type == oid::time ? time_text(*plain) : written.size() == 10 ? std::string{written} : *date_text(*plain);
  const bool zoned = has_zone(written);
  const bool stamp = type == oid::timestamptz || (type == oid::timestamp && !zoned);
  if (const auto moment = stamp ? timestamp_number(written) : std::nullopt) {
    const bool local = type == oid::timestamptz && !zoned;
    if (auto out = timestamp_text(local ? zone.to_moment(*moment) : *moment, type == oid::timestamptz)) return *std::move(out);
  }
  return stored_time(text, type, zone, std::nullopt);
}

SqlResult<Value> uuid_of_text(std::string_view text) {
  std::string digits;
  for (const char c : trimmed(text))
    if (c != '-' && c != '{' && c != '}') digits += c;
  const auto bytes = bytea_of("\\x" + digits);
  const auto uuid = bytes ? uuid_text(*bytes) : std::nullopt;
  return uuid ? SqlResult<Value>{*uuid} : invalid(oid::uuid, text);
}

template <class Read>
SqlResult<std::string> written_by(auto write, const SqlResult<Read>& value) {
  return value ? SqlResult<std::string>{std::invoke(write, *value)} : std::unexpected(value.error());
}

template <class Read>
std::optional<std::string> written_by(auto write, const std::optional<Read>& value) {
  return value ? std::optional<std::string>{std::invoke(write, *value)} : std::nullopt;
}

SqlResult<Value> take_text(std::string_view text, uint32_t type, const Zone& zone);

/// It begins as an array, and has no end, or more than one.
bool is_broken_array(std::string_view text) {
  text = trimmed(text);
  if (!text.starts_with('{')) return false;
  int depth = 0;
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') ++i;
    else if (text[i] == '"') quoted = !quoted;
    else if (!quoted) depth += text[i] == '{' ? 1 : text[i] == '}' ? -1 : 0;
    if (depth == 0 && i + 1 < text.size()) return true;
  }
  return depth != 0 || quoted;
}

/// True if its inner arrays differ in length, or stand beside elements.
bool is_ragged(std::string_view text) {
  std::vector<size_t> open, first;  // by depth: the commas of the open array, and those of the first one that has ended
  size_t element_depth = 0;
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = quoted ? '"' : text[i];
    if (text[i] == '"') quoted = !quoted;
    if (text[i] == '\\') ++i;
    if (c == '{') open.push_back(0), first.resize(std::max(first.size(), open.size()), SIZE_MAX);
    if (open.empty() || c == '{' || static_cast<unsigned char>(c) <= ' ') continue;
    if (c == ',') {
      ++open.back();
    } else if (c == '}') {
      size_t& commas = first[open.size() - 1];
      if (commas != SIZE_MAX && commas != open.back()) return true;
      commas = open.back();
      open.pop_back();
    } else {
      if (element_depth != 0 && element_depth != open.size()) return true;
      element_depth = open.size();
    }
  }
  return false;
}

bool lacks_braces(std::string_view text, uint32_t type) {
  return type_of(type).element != oid::unknown && type != oid::int2vector && type != oid::oidvector &&
         !trimmed(without_bounds(text)).starts_with('{');
}

/// With each element as a value of its type is written.
SqlResult<Value> array_of_type(std::string_view text, uint32_t element, const Zone& zone) {
  const std::string_view bare = without_bounds(text);
  if (is_broken_array(bare) || !fits_bounds(text)) return refuse("22P02", fmt::format("malformed array literal: \"{}\"", text));
  if (holds_arrays(bare) && sizes_of(bare).size() == dimensions_read_max)
    return refuse("54000", "number of array dimensions exceeds the maximum allowed");
  if (bare.size() < text.size()) {
    const auto array = array_of_type(bare, element, zone);
    return array ? Value{placed_as(text, std::get<std::string>(*array))} : array;
  }
  if (holds_arrays(text) && element != oid::box) {
    std::string out;
    for (const auto& inner : array_of(text)) {
      const auto part = array_of_type(inner.value_or("NULL"), element, zone);
      if (!part) return part;
      out += (out.empty() ? "{" : ",") + std::get<std::string>(*part);
    }
    return out + "}";
  }
  const std::string plain = element == oid::box ? plain_array(boxes_with_commas(text)) : plain_array(text);
  const bool as_written = element == oid::text || element == oid::varchar || element == oid::name || element == oid::bpchar;
  if (as_written || !plain.starts_with('{') || holds_arrays(plain)) return plain;
  return written_by(array_text, with_each(array_of(plain), [&](const std::string& one) -> SqlResult<std::string> {
                      if (const auto number = element == oid::numeric ? Decimal::of(one) : std::nullopt)
                        return number->text();  // with the zeros at its end
                      const auto value = take_text(one, element, zone);
                      if (!value) return std::unexpected(value.error());
                      return text_of_value(element, codec::to_view(*value));  // equal arrays are equal texts
                    }));
}

SqlResult<Value> take_text(std::string_view text, uint32_t type, const Zone& zone) try {
  if (auto checked = check_utf8(text); !checked) return std::unexpected(checked.error());
  if (is_integer(type)) return integer_of(text, type);
  if (is_search(type)) return search_text(text, type);
  const auto valid = [&](std::optional<std::string> read, uint32_t as) {
    return read ? SqlResult<Value>{*std::move(read)} : invalid(as, text);
  };
  if (is_bits(type)) return bits_of(text);
  if (is_geometric(type)) return written_by(&Shape::text, Shape::of(text, type));
  switch (type) {
    case oid::hstore: return written_by(hstore_text, hstore_of(text));
    case oid::ltree: return ltree_of(text);
    case oid::lquery: return written_by(&LabelPattern::text, LabelPattern::of(text));
    case oid::tid: {
      if (const auto rowid = rowid_of_tid(trimmed(text))) return *rowid;
      return invalid(type, text);
    }
    case oid::money: {
      const auto cents = cents_of(text);
      return cents ? money_of_cents(*cents) : std::unexpected(cents.error());
    }
    case oid::float4:
    case oid::float8: return real_of(text, type);
    case oid::numeric: return numeric_of(text);
    case oid::boolean: return boolean_of(text);
    case oid::character: return char_text(char_number(text));
    case oid::bytea: {
      auto bytes = bytea_of(text);
      if (!bytes) return std::unexpected(bytes.error());
      return codec::Blob{*std::move(bytes)};
    }
    case oid::uuid: return uuid_of_text(text);
    case oid::inet:
    case oid::cidr: return valid(written_by(&Address::text, Address::of(trimmed(text), type == oid::cidr)), type);
    case oid::macaddr: return valid(hardware_address_of(hardware_address_bytes(trimmed(text)).value_or("")), type);
    case oid::json:
    case oid::jsonb: return json_input(text, type == oid::jsonb);
    case JsonPath::type: return written_by([&](const JsonPath&) { return std::string{text}; }, JsonPath::parse(text));
    case oid::interval: return take_interval(text, -1, zone.styles());
    case oid::date:
    case oid::time:
    case oid::timestamp:
    case oid::timestamptz:
    case oid::timetz: return moment_of_text(text, type, zone);
    default: break;
  }
  if (is_range(type)) return written_by([](const Range& range) { return range.text(); }, Range::of(text, type, zone));
  if (is_multirange(type))
    return written_by([](const Multirange& all) { return all.text(); }, Multirange::of(text, range_of_multirange(type), zone));
  // Releases have stored ragged arrays, whose rows and dumps must stay readable.
  if (lacks_braces(text, type)) return std::unexpected(check_braces(text, type).error());
  return type_of(type).element == oid::unknown ? std::string{text} : array_of_type(text, type_of(type).element, zone);
} catch (const sql::MissingLibrary& error) {  // for the letters of an ltree
  return refuse(error.error());
}

SqlResult<Value> moment_of(std::optional<std::string> text) {
  if (!text) return refuse("22008", "date or timestamp out of range: years are 4713 BC to 294276");
  return *std::move(text);
}

/// The largest number of a date's or a timestamp's size is infinity, and the smallest, which follows it, -infinity.
uint64_t infinite_bits(uint32_t type) { return type == oid::date ? INT32_MAX : INT64_MAX; }

SqlResult<Value> take_binary(BytesView bytes, uint32_t type) {
  if (is_composite(type)) return take_record(bytes);
  if (is_range(type) || is_multirange(type)) return take_ranges(bytes, type);
  if (is_search(type)) return search_text_of_bytes(bytes, type);
  if (is_bits(type)) return unpacked_bits(bytes);
  if (is_geometric(type)) return written_by(&Shape::text, Shape::of_bytes(bytes, type));
  const Type& known = type_of(type);
  const bool sized = is_integer(type) || type == oid::money || type == oid::float4 || type == oid::float8 ||
                     type == oid::boolean || type == oid::date || type == oid::time || type == oid::timestamp ||
                     type == oid::timestamptz || type == oid::interval || type == oid::tid || type == oid::timetz ||
                     type == oid::character;
  if (sized && bytes.size() != static_cast<size_t>(known.size)) {
    return refuse("22P03", fmt::format("incorrect binary data format: {} bytes of type {}", bytes.size(), known.words));
  }
  if (known.element != oid::unknown) return take_array(bytes, known);
  const uint64_t bits = sized ? Cut{bytes}.wide_number(std::min<size_t>(bytes.size(), 8)) : 0;
  if (is_moment(type) && bits == infinite_bits(type)) return std::string{"infinity"};
  if (is_moment(type) && bits == infinite_bits(type) + 1) return std::string{"-infinity"};
  switch (type) {
    case oid::tid: return static_cast<int64_t>(bits);
    case oid::character: return char_text(static_cast<int8_t>(bits));
    case oid::money: return money_of_cents(static_cast<int64_t>(bits));
    case oid::hstore: return written_by(hstore_text, hstore_of_bytes(bytes));
    case oid::ltree:
    case oid::lquery:
    case JsonPath::type:
      if (!bytes.starts_with('\1')) return refuse("22P03", fmt::format("unsupported {} version number", known.words));
      return take_text(bytes.substr(1), type, {});
    case oid::int2: return int64_t{static_cast<int16_t>(bits)};
    case oid::int4: return int64_t{static_cast<int32_t>(bits)};
    case oid::int8: return static_cast<int64_t>(bits);
    case oid::xid:
    case oid::oid: return static_cast<int64_t>(bits);
    case oid::boolean: return int64_t{bits != 0};
    case oid::float4:
    case oid::float8: {
      const double value =
          type == oid::float4 ? double{std::bit_cast<float>(static_cast<uint32_t>(bits))} : std::bit_cast<double>(bits);
      return std::isnan(value) ? SqlResult<Value>{std::string{"NaN"}} : value;
    }
    case oid::bytea: return codec::Blob{Bytes{bytes}};
    case oid::date: return moment_of(date_text(static_cast<int32_t>(bits)));
    case oid::time:
      return moment_of(bits <= 86'400'000'000 ? std::optional{time_text(static_cast<int64_t>(bits))} : std::nullopt);
    case oid::timestamp: return moment_of(timestamp_text(static_cast<int64_t>(bits), false));
    case oid::timestamptz: return moment_of(timestamp_text(static_cast<int64_t>(bits), true));
    case oid::numeric: {
      const auto text = numeric_text(bytes);
      return text ? numeric_of(*text) : refuse("22P03", "the bytes are no numeric that fits here");
    }
    case oid::uuid: {
      auto text = uuid_text(bytes);
      return text ? SqlResult<Value>{*std::move(text)} : refuse("22P03", "a uuid has 16 bytes");
    }
    case oid::inet:
    case oid::cidr:
    case oid::macaddr: {
      auto text = type == oid::macaddr ? hardware_address_of(bytes) : written_by(&Address::text, Address::of_bytes(bytes));
      return text ? SqlResult<Value>{*std::move(text)}
                  : refuse("22P03", fmt::format("incorrect binary data format: no {}", known.words));
    }
    case oid::interval: {
      Cut in{bytes.substr(8)};
      const auto days = static_cast<int32_t>(in.number()), months = static_cast<int32_t>(in.number());
      return interval_text({months, days, static_cast<int64_t>(bits)});
    }
    case oid::jsonb:
      if (!bytes.starts_with('\1')) return refuse("22P03", "unsupported jsonb version number");
      return take_text(bytes.substr(1), type, {});
    case oid::json: return take_text(bytes, type, {});
    case oid::timetz: {
      const auto west = static_cast<int32_t>(Cut{bytes.substr(8)}.number());
      if (bits > 86'400'000'000 || west / (16 * 3600) != 0) return refuse("22008", "time or its zone out of range");
      return ZonedTime{static_cast<int64_t>(bits), -west}.text();
    }
    default: break;
  }
  if (auto checked = check_utf8(bytes); !checked) return std::unexpected(checked.error());
  return std::string{bytes};
}

/// The integer that a value is, whatever stores it.
std::optional<int64_t> as_integer(const ValueView& value) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return *integer;
  const auto* real = std::get_if<double>(&value);
  if (real != nullptr && *real == std::trunc(*real) && std::abs(*real) < 0x1p63) return static_cast<int64_t>(*real);
  return std::nullopt;
}

/// Length of the UTF-8 character at the start; zero: none starts so (Unicode 15, table 3-7).
size_t character_size(std::string_view text) {
  const auto at = [&](size_t i) { return i < text.size() ? static_cast<uint8_t>(text[i]) : 0; };
  const auto tail = [&](size_t i) { return (at(i) & 0xc0) == 0x80; };
  const uint8_t lead = at(0);
  if (lead < 0x80) return lead == 0 ? 0 : 1;
  if (lead >= 0xc2 && lead < 0xe0) return tail(1) ? 2 : 0;
  if (lead >= 0xe0 && lead < 0xf0) {
    const bool overlong = lead == 0xe0 && at(1) < 0xa0;
    const bool surrogate = lead == 0xed && at(1) >= 0xa0;
    return tail(1) && tail(2) && !overlong && !surrogate ? 3 : 0;
  }
  const bool outside = (lead == 0xf0 && at(1) < 0x90) || (lead == 0xf4 && at(1) >= 0x90);
  return lead >= 0xf0 && lead < 0xf5 && !outside && tail(1) && tail(2) && tail(3) ? 4 : 0;
}

}  // namespace

std::optional<double> real_in(const ValueView& value) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return static_cast<double>(*integer);
  return std::holds_alternative<double>(value) ? std::optional{std::get<double>(value)} : std::nullopt;
}

bool fits_type(int64_t number, uint32_t type) {
  if (type == oid::int4) return std::in_range<int32_t>(number);
  return type == oid::int8 ||
         (type == oid::oid || type == oid::xid ? std::in_range<uint32_t>(number) : std::in_range<int16_t>(number));
}

template <typename Real>
void put_shortest(Bytes& out, Real value) {
  if (std::isnan(value)) {
    out += "NaN";
  } else if (std::isinf(value)) {
    out += value < 0 ? "-Infinity" : "Infinity";
  } else {
    const double size = std::abs(double{value});
    const bool plain = size == 0 || (size >= 1e-4 && size < (sizeof(Real) == sizeof(float) ? 1e6 : 1e15));
    char digits[64];
    const auto done =
        std::to_chars(digits, digits + sizeof digits, value, plain ? std::chars_format::fixed : std::chars_format::scientific);
    DDB_ASSERT(done.ec == std::errc{});
    out.append(digits, done.ptr);
  }
}

void put_double(Bytes& out, double value) { put_shortest(out, value); }

void put_text(Bytes& out, uint32_t type, const ValueView& value, const Zone& zone) {
  if (const auto cents = type == oid::money ? cents_in(value) : std::nullopt) {
    out += money_text(*cents);
  } else if (const auto* integer = std::get_if<int64_t>(&value)) {
    char digits[24];
    if (type == oid::boolean && (*integer == 0 || *integer == 1)) {
      out += *integer != 0 ? 't' : 'f';
    } else if (type == oid::tid) {
      out += tid_text(*integer);
    } else {
      out.append(digits, std::to_chars(digits, digits + sizeof digits, *integer).ptr);
    }
  } else if (const auto* real = std::get_if<double>(&value)) {
    type == oid::float4 ? put_shortest(out, static_cast<float>(*real)) : put_double(out, *real);
  } else if (const auto* text = std::get_if<std::string_view>(&value)) {
    if (type == oid::timestamptz_array && without_bounds(*text).starts_with('{') && !holds_arrays(*text)) {
      const auto shown = [&](const std::string& one) { return text_of_value(oid::timestamptz, std::string_view{one}, zone); };
      return void(out += *with_each_leaf(*text, shown));
    }
    if (type == oid::tstzrange) {
      const auto range = Range::read(*text, type);
      out += range ? range->text(zone) : std::string{*text};
      return;
    }
    if (type == multirange_of(oid::tstzrange))
      if (const auto all = Multirange::of(*text, oid::tstzrange)) return void(out += all->text(zone));
    if (type == JsonPath::type)
      if (const auto path = JsonPath::parse(*text)) return void(out += path->text());
    if (type == oid::box_array) return void(out += boxes_with_semicolons(*text));
    const std::string_view plain = is_moment(type) ? without_rank(*text) : *text;
    const bool moment = type == oid::timestamptz && plain.size() >= 19 && plain.contains(':');
    const auto number = moment ? timestamp_number(plain) : std::nullopt;
    const auto json = type == oid::jsonb ? jsonb_text(plain) : std::nullopt;
    if (number && has_zone(plain)) out += wall_text(zone.to_wall(*number), zone.offset(*number));
    else (out += json ? *json : plain) += number ? "+00" : "";  // CURRENT_TIMESTAMP is without
  } else if (const auto* blob = std::get_if<BlobView>(&value)) {
    out += "\\x" + to_hex(blob->bytes);
  }
}

std::string text_of_value(uint32_t type, const ValueView& value, const Zone& zone) {
  std::string out;
  put_text(out, type, value, zone);
  return out;
}

SqlResult<void> put_binary(Bytes& out, uint32_t type, const ValueView& value, std::span<const Field> parts) {
  const auto* const stored = std::get_if<std::string_view>(&value);
  const std::string_view text = stored == nullptr ? "" : *stored;
  // Takes a number, which gets the type's size, or bytes, if there are any.
  const auto put = [&](const auto& form) -> SqlResult<void> {
    if (!form) return no_binary(type, value);
    if constexpr (std::is_integral_v<std::decay_t<decltype(*form)>>) put_big_endian(out, *form, type_of(type).size);
    else out += *form;
    return {};
  };
  if (is_integer(type)) {
    const auto integer = as_integer(value);
    if (!integer || fits_type(*integer, type)) return put(integer);
    return out_of_range(type, std::to_string(*integer), "declare the column bigint, or ask for the text format");
  }
  if (const auto real = !is_real(type) ? std::nullopt : text == "NaN" ? std::numeric_limits<double>::quiet_NaN() : real_in(value))
    return put(
        std::optional{type == oid::float8 ? std::bit_cast<uint64_t>(*real) : std::bit_cast<uint32_t>(static_cast<float>(*real))});
  if (is_moment(type) && (text == "infinity" || text == "-infinity"))
    return put(std::optional{infinite_bits(type) + (text.starts_with('-') ? 1 : 0)});
  if (is_composite(type) || (type == oid::record && (!parts.empty() || text == "()"))) return put_record(out, text, parts);
  if (is_range(type) || is_multirange(type)) return put_ranges(out, type, text);
  if (is_bits(type) && stored != nullptr) return put(std::optional{packed_bits(text)});
  if (is_geometric(type)) return put(written_by(&Shape::bytes, Shape::of(text_of_value(type, value), type)));
  if (is_search(type) && stored != nullptr) {
    const auto bytes = search_bytes(text, type);
    return bytes ? put(bytes) : std::unexpected(bytes.error());
  }
  if (const auto* const blob = std::get_if<BlobView>(&value); blob != nullptr && type == oid::bytea)
    return put(std::optional{blob->bytes});
  switch (type) {
    case oid::boolean: return put(as_integer(value) ? std::optional{*as_integer(value) != 0} : std::nullopt);
    case oid::character: return put(std::optional{char_number(text_of_value(type, value))});
    case oid::date: return put(date_number(text));
    case oid::time: return put(time_number(text));
    case oid::timestamp:
    case oid::timestamptz: return put(timestamp_number(text));
    case oid::inet:
    case oid::cidr: return put(written_by(&Address::bytes, Address::of(text, type == oid::cidr)));
    case oid::macaddr: return put(hardware_address_bytes(text));
    case oid::tid: return put(as_integer(value).value_or(-1) >> 48 == 0 ? as_integer(value) : std::nullopt);
    case oid::money: return put(cents_in(value));
    case oid::hstore: return put(written_by(hstore_bytes, hstore_of(text_of_value(type, value))));
    case oid::numeric: return put(numeric_bytes(text_of_value(type, value)));
    case oid::uuid: return put(uuid_bytes(text_of_value(type, value)));
    case oid::interval: {
      const auto interval = interval_of(text);
      if (!interval) return no_binary(type, value);
      put_big_endian(out, static_cast<uint64_t>(interval->microseconds), 8);
      put_big_endian(out, static_cast<uint64_t>(interval->days), 4);
      put_big_endian(out, static_cast<uint64_t>(interval->months), 4);
      return {};
    }
    case oid::ltree:
    case oid::lquery:
    case JsonPath::type:
    case oid::jsonb: return out += '\1', put_text(out, type, value), SqlResult<void>{};  // a version, then the text
    case oid::timetz: {
      const auto zoned = ZonedTime::of(text);
      if (!zoned) return no_binary(type, value);
      put_big_endian(out, static_cast<uint64_t>(zoned->time), 8);
      put_big_endian(out, static_cast<uint64_t>(-zoned->ahead), 4);
      return {};
    }
    default: break;
  }
  const bool array = type_of(type).element != oid::unknown;
  if (array && stored != nullptr) return put_array(out, type_of(type), text, parts);
  if (array || is_real(type) || is_search(type)) return no_binary(type, value);
  return put_text(out, type, value), SqlResult<void>{};
}

SqlResult<Value> take_value(BytesView bytes, uint32_t type, Format format, const Zone& zone) {
  return format == Format::text ? take_text(bytes, type, zone) : take_binary(bytes, type);
}

SqlResult<void> check_braces(std::string_view text, uint32_t type) {
  if (type_of(type).element == oid::unknown || (!lacks_braces(text, type) && (type == oid::box_array || !is_ragged(text))))
    return {};
  return refuse("22P02", fmt::format("malformed array literal: \"{}\"", text));
}

SqlResult<Value> take_interval(std::string_view text, int32_t modifier, const Styles& styles) {
  const auto interval = interval_of(text, modifier, styles.intervals == Styles::Intervals::standard);
  if (!interval) return invalid_input("interval", text);
  if (!std::in_range<int32_t>(interval->months) || !std::in_range<int32_t>(interval->days))
    return refuse("22015", fmt::format("interval field value out of range: \"{}\"", text));
  return interval_text(*interval);
}

SqlResult<Value> take_digits(BytesView bytes, Format format) {
  const auto text = format == Format::text ? std::optional{std::string{trimmed(bytes)}} : numeric_text(bytes);
  if (const auto number = text ? Decimal::of(*text) : std::nullopt) return number->text();
  auto value = take_value(bytes, oid::numeric, format);
  const double* const real = value ? std::get_if<double>(&*value) : nullptr;
  if (real != nullptr && std::isinf(*real)) return std::string{infinity_text(*real)};
  return value;
}

size_t invalid_utf8(std::string_view text) {
  constexpr uint64_t ones = 0x0101010101010101, high_bits = ones << 7;
  size_t at = 0;
  for (uint64_t word = 0; at + sizeof word <= text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    if (((word | (word - ones)) & high_bits) != 0) break;  // a byte is zero, or not ASCII
  }
  while (at < text.size()) {
    const bool ascii = static_cast<signed char>(text[at]) > 0;
    const size_t size = ascii ? 1 : character_size(text.substr(at));
    if (size == 0) return at;
    at += size;
  }
  return text.npos;
}

SqlResult<void> check_utf8(std::string_view text) {
  const size_t at = invalid_utf8(text);
  if (at == text.npos) return {};
  return refuse("22021", fmt::format("invalid byte sequence for encoding \"UTF8\": 0x{:02x}", static_cast<uint8_t>(text[at])));
}

SqlResult<Bytes> bytea_of(std::string_view text) {
  const auto hex = [](char c) {
    return c >= '0' && c <= '9' ? c - '0' : (c | 32) >= 'a' && (c | 32) <= 'f' ? (c | 32) - 'a' + 10 : -1;
  };
  const auto octal = [](char c) { return c >= '0' && c <= '7'; };
  Bytes out;
  if (text.starts_with("\\x")) {
    const std::string_view digits = text.substr(2);
    for (size_t i = 0; (i = digits.find_first_not_of(" \t\n\r", i)) != digits.npos; i += 2) {
      if (i + 1 == digits.size() || hex(digits[i]) < 0 || hex(digits[i + 1]) < 0) return invalid(oid::bytea, text);
      out.push_back(static_cast<char>(hex(digits[i]) * 16 + hex(digits[i + 1])));
    }
    return out;
  }
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string_view rest = text.substr(i);
    if (rest.front() != '\\') {
      out.push_back(rest.front());
    } else if (rest.starts_with("\\\\")) {
      out.push_back('\\');
      ++i;
    } else if (rest.size() > 3 && rest[1] <= '3' && octal(rest[1]) && octal(rest[2]) && octal(rest[3])) {
      out.push_back(static_cast<char>((rest[1] - '0') * 64 + (rest[2] - '0') * 8 + rest[3] - '0'));
      i += 3;
    } else {
      return invalid(oid::bytea, text);
    }
  }
  return out;
}

}  // namespace ddb::pg
