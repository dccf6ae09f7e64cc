#include "pg/type/hstore.hpp"

#include <fmt/format.h>

#include "base/text.hpp"
#include "codec/json.hpp"
#include "pg/type/cut.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/long_call.hpp"

namespace ddb::pg {

namespace {

constexpr uint32_t hstore_null = UINT32_MAX;  // as a length

/// Takes the spaces at the start, and then `sign` if it follows.
bool take_hstore_sign(std::string_view& rest, std::string_view sign) {
  return take_while(rest, is_blank), take_prefix(rest, sign);
}

struct HstoreWord {
  std::string text;
  bool quoted = false;
};

/// Without quotes it ends at a space or at `end`. nullopt: there is none, or it has no end.
std::optional<HstoreWord> take_hstore_word(std::string_view& rest, char end) {
  HstoreWord out{.text = {}, .quoted = take_hstore_sign(rest, "\"")};
  size_t at = 0;
  for (; at < rest.size(); ++at) {
    sql::spend();
    const char c = rest[at];
    if (out.quoted ? c == '"' : (c == end && (at > 0 || end == '=')) || is_blank(c)) break;
    if (c == '\\' && ++at == rest.size()) return std::nullopt;
    out.text += rest[at];
  }
  if (out.quoted ? at == rest.size() : at == 0) return std::nullopt;
  rest.remove_prefix(out.quoted ? at + 1 : at);
  return out;
}

std::string loose_json(const std::string& value) {
  if (value == "t" || value == "f") return value == "t" ? "true" : "false";
  std::string_view rest = value;
  const auto digits = [&rest] { return !take_while(rest, sql::is_digit).empty(); };
  take_prefix(rest, "-");
  bool number = (take_prefix(rest, "0") || digits()) && (!take_prefix(rest, ".") || digits());
  if (number && take_one_of(rest, "eE")) take_one_of(rest, "+-"), number = digits();
  return number && rest.empty() ? value : codec::json_string(value);
}

}  // namespace

SqlResult<Hstore> hstore_of(std::string_view text) {
  Hstore out;
  for (std::string_view rest = trimmed(text).empty() ? "" : text; !rest.empty();) {
    auto key = take_hstore_word(rest, '=');
    auto value = key && take_hstore_sign(rest, "=>") ? take_hstore_word(rest, ',') : std::nullopt;
    if (!value || (!take_hstore_sign(rest, ",") && !rest.empty()))
      return refuse("42601", fmt::format("syntax error in hstore: \"{}\"", text), "write pairs such as key=>value, with commas");
    const bool null = !value->quoted && sql::equal_nocase(value->text, "null");
    out.try_emplace(std::move(key->text), null ? std::nullopt : std::optional{std::move(value->text)});
    take_hstore_sign(rest, "");
  }
  return out;
}

std::string hstore_text(const Hstore& pairs) {
  std::string out;
  for (const auto& [key, value] : pairs) {
    if (!out.empty()) out += ", ";
    put_quoted(out, key, false);
    out += value ? "=>" : "=>NULL";
    if (value) put_quoted(out, *value, false);
  }
  return out;
}

std::string hstore_json(const Hstore& pairs, bool loose) {
  std::string out;
  for (const auto& [key, value] : pairs) {
    out += (out.empty() ? "" : ", ") + codec::json_string(key) + ": ";
    out += !value ? "null" : loose ? loose_json(*value) : codec::json_string(*value);
  }
  return "{" + out + "}";
}

Bytes hstore_bytes(const Hstore& pairs) {
  Bytes out;
  put_big_endian(out, pairs.size(), 4);
  for (const auto& [key, value] : pairs) {
    put_big_endian(out, key.size(), 4);
    out += key;
    put_big_endian(out, value ? value->size() : hstore_null, 4);
    out += value.value_or("");
  }
  return out;
}

SqlResult<Hstore> hstore_of_bytes(BytesView bytes) {
  Hstore out;
  Cut in{bytes};
  for (uint32_t left = in.number(); left > 0 && in.good(); --left) {
    const BytesView key = in.take(in.number());
    const uint32_t size = in.number();
    const BytesView value = in.take(size == hstore_null ? 0 : size);
    for (const BytesView text : {key, value})
      if (auto checked = check_utf8(text); !checked) return std::unexpected(checked.error());
    out.try_emplace(std::string{key}, size == hstore_null ? std::nullopt : std::optional{std::string{value}});
  }
  if (!in.done()) return refuse("22P03", "incorrect binary data format: no hstore");
  return out;
}

}  // namespace ddb::pg
