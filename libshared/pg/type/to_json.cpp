#include "pg/type/to_json.hpp"

#include "codec/json.hpp"
#include "pg/type/array.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/hstore.hpp"
#include "pg/type/json.hpp"
#include "pg/type/styled_text.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// As it is written, unless that is no number of JSON's: NaN, Infinity.
bool is_number(std::string_view text) { return !text.empty() && text.find_first_not_of("+-.eE0123456789") == text.npos; }

std::string text_to_json(std::string_view text, uint32_t type) {
  if (type == oid::json || type == oid::jsonb) return std::string{text};
  if (type == oid::hstore)
    if (const auto pairs = hstore_of(text)) return hstore_json(*pairs, false);
  if (type == oid::boolean) return text == "t" || text == "true" || text == "1" ? "true" : "false";
  const bool number = (is_integer(type) && type != oid::oid && type != oid::xid) || is_real(type) || type == oid::numeric;
  if (number && is_number(text)) return std::string{text};
  return codec::json_string(text);
}

std::string array_to_json(std::string_view array, uint32_t element, const Zone& zone, size_t dimension) {
  const bool nested = holds_arrays(array) && dimension < dimensions_read_max;
  std::string out = "[";
  for (const auto& one : array_of(array)) {
    if (out.size() > 1) out += ',';
    out += !one     ? "null"
           : nested ? array_to_json(*one, element, zone, dimension + 1)
                    : to_json(std::string_view{*one}, element, zone);
  }
  return out + "]";
}

/// `line`: what begins a line at this depth. If it is empty, there is no space, and no member that is null.
std::string rewritten_json(std::string_view json, const std::string& line) {
  const auto items = json_items(json);
  if (!items) return std::string{json};
  const bool object = json.find('{') < json.find('[');
  const std::string inner = line.empty() ? "" : line + "    ";
  std::string out;
  for (const auto& [name, value] : *items) {
    if (object && line.empty() && value == "null") continue;
    out += (out.empty() ? "" : ",") + inner + (object ? codec::json_string(name) + (line.empty() ? ":" : ": ") : "");
    out += rewritten_json(value, inner);
  }
  return (object ? '{' : '[') + out + line + (object ? '}' : ']');
}

}  // namespace

std::string to_json(const codec::ValueView& value, uint32_t type, const Zone& zone) {
  if (codec::is_null(value)) return "null";
  if (type == oid::unknown) type = type_of_value(value);
  const auto* const written = std::get_if<std::string_view>(&value);
  if (const uint32_t element = type_of(type).element; element != oid::unknown && written != nullptr)
    return array_to_json(*written, element, zone, 1);
  if ((is_text(type) || type == oid::json) && written != nullptr) return text_to_json(*written, type);
  std::string text = text_of_value(type, value, zone);
  if (!is_moment(type)) text = styled_text(text, type, zone);
  if (type == oid::timestamp || type == oid::timestamptz) {  // ISO 8601
    if (const size_t time = text.find(' '); time != text.npos) text[time] = 'T';
    const size_t sign = type == oid::timestamptz && has_zone(text) ? text.find_last_of("+-") : text.npos;
    if (sign != text.npos && text.find(':', sign) == text.npos) text.insert(std::min(sign + 3, text.size()), ":00");
  }
  return text_to_json(text, type);
}

std::optional<std::vector<JsonItem>> json_items(std::string_view json) {
  codec::JsonReader in{json};
  const char first = in.peek();
  if (first != '{' && first != '[') return std::nullopt;
  std::vector<JsonItem> out;
  const auto take = [&](std::string_view name) { out.push_back({std::string{name}, std::string{take_json_value(in)}}); };
  if (first == '{') in.object(take);
  else in.array([&] { take({}); });
  return in.ok() && in.at_end() ? std::optional{std::move(out)} : std::nullopt;
}

std::string without_nulls(std::string_view json) { return rewritten_json(json, ""); }
std::string pretty_json(std::string_view json) { return rewritten_json(json, "\n"); }

}  // namespace ddb::pg
