#include "pg/type/geometry.hpp"

#include <fmt/format.h>

#include <bit>
#include <charconv>
#include <optional>

#include "base/text.hpp"
#include "pg/type/cut.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// The brackets that may stand around the whole, beside parentheses.
std::string_view brackets_of(uint32_t type) {
  if (type == oid::line) return "[{";
  return type == oid::circle ? "<" : type == oid::lseg || type == oid::path ? "[" : "";
}

/// They have commas between them, and brackets around whole points. nullopt: it is written otherwise.
std::optional<std::vector<double>> written_coordinates(std::string_view text, uint32_t type) {
  constexpr std::string_view opening = "([{<", closing = ")]}>";
  std::vector<double> out;
  std::string owed;
  for (bool more = true; more;) {
    for (text = trimmed(text); !text.empty() && opening.contains(text.front()); text = trimmed(text.substr(1))) {
      const bool outermost = owed.empty() && out.empty();
      if (text.front() == '(' ? out.size() % 2 != 0 || owed.size() > 1 : !outermost || !brackets_of(type).contains(text.front()))
        return std::nullopt;
      owed += closing[opening.find(text.front())];
    }
    if (text.starts_with('+')) text.remove_prefix(1);
    const auto [end, failed] = std::from_chars(text.begin(), text.end(), out.emplace_back());
    if (failed != std::errc{}) return std::nullopt;
    for (text = trimmed({end, text.end()}); !owed.empty() && text.starts_with(owed.back()); owed.pop_back()) {
      text = trimmed(text.substr(1));
      if (out.size() % 2 != 0 && !text.empty()) return std::nullopt;
    }
    more = text.starts_with(',');
    if (more) text.remove_prefix(1);
  }
  return text.empty() && owed.empty() ? std::optional{out} : std::nullopt;
}

std::vector<double> line_through(const std::vector<double>& ends) {
  if (ends[0] == ends[2]) return {ends[1] == ends[3] ? 0.0 : -1.0, 0, ends[0]};
  const double slope = ends[1] == ends[3] ? 0 : (ends[1] - ends[3]) / (ends[0] - ends[2]);
  return {slope, -1, ends[1] - slope * ends[0] + 0.0};
}

/// Brings it into its one form. False: there is no such shape.
bool settle_shape(Shape& shape) {
  std::vector<double>& n = shape.numbers;
  switch (shape.type) {
    case oid::point: return n.size() == 2;
    case oid::lseg: return n.size() == 4;
    case oid::circle: return n.size() == 3 && !(n[2] < 0);
    case oid::line: return n.size() == 3 && (n[0] != 0 || n[1] != 0);
    case oid::box:
      for (size_t i = 0; i < 2 && n.size() == 4; ++i)
        if (n[i] < n[i + 2]) std::swap(n[i], n[i + 2]);
      return n.size() == 4;
    default: return !n.empty() && n.size() % 2 == 0;
  }
}

}  // namespace

SqlResult<Shape> Shape::of(std::string_view text, uint32_t type) {
  const bool equation = trimmed(text).starts_with('{');
  Shape out{type, written_coordinates(text, type).value_or(std::vector<double>{}), trimmed(text).starts_with('[')};
  if (type == oid::line && !equation) out.numbers = out.numbers.size() == 4 ? line_through(out.numbers) : std::vector<double>{};
  if (settle_shape(out)) return out;
  return invalid_input(type_of(type).words, text);
}

SqlResult<Shape> Shape::of_bytes(BytesView bytes, uint32_t type) {
  Cut in{bytes};
  Shape out{type, {}, type == oid::path && in.number(1) == 0};
  const bool counted = type == oid::path || type == oid::polygon;
  const size_t points = counted ? in.number() : 0;
  while (in.good() && !in.done()) out.numbers.push_back(std::bit_cast<double>(in.wide_number()));
  if (in.done() && (!counted || out.numbers.size() == 2 * points) && settle_shape(out)) return out;
  return refuse("22P03", fmt::format("incorrect binary data format: no {}", type_of(type).words));
}

std::string Shape::text() const {
  std::string out;
  for (size_t i = 0; i < numbers.size(); ++i) {
    const bool of_point = type != oid::line && (i | 1) < numbers.size();
    out.append(i == 0 ? "" : ",").append(of_point && i % 2 == 0 ? "(" : "");
    put_double(out, numbers[i]);
    out += of_point && i % 2 == 1 ? ")" : "";
  }
  if (type == oid::point || type == oid::box) return out;
  const std::string_view around = type == oid::line ? "{}" : type == oid::circle ? "<>" : type == oid::lseg || open ? "[]" : "()";
  return around.front() + out + around.back();
}

Bytes Shape::bytes() const {
  Bytes out;
  if (type == oid::path) out += open ? '\0' : '\1';
  if (type == oid::path || type == oid::polygon) put_big_endian(out, numbers.size() / 2, 4);
  for (const double number : numbers) put_big_endian(out, std::bit_cast<uint64_t>(number), 8);
  return out;
}

std::string boxes_with_commas(std::string_view array) {
  std::string out;
  bool quoted = false;
  for (const char c : array) {
    quoted = quoted != (c == '"');
    const bool separates = c == ';' || (c == ',' && !out.empty() && std::string_view{"\"}L"}.contains(out.back()));
    if (!quoted && c == ',' && !separates) out += '\\';
    out += !quoted && separates ? ',' : c;
  }
  return out;
}

std::string boxes_with_semicolons(std::string_view array) {
  std::string out;
  bool quoted = false;
  char last = 0;
  for (const char c : array) {
    const bool separates = c == ',' && !quoted && std::string_view{"\"}L"}.contains(last);  // it may be shown already
    if (c == '"') quoted = !quoted;
    else out += separates ? ';' : c;
    last = c;
  }
  return out;
}

}  // namespace ddb::pg
