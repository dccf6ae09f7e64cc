#include "sql/row/container_tokens.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <iterator>
#include <map>

#include "codec/crc.hpp"
#include "codec/json.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view array_spaces = " \t\n\v\f\r";

std::string hashed_token(std::string_view text, uint32_t seed = 0) { return fmt::format("{:08x}", codec::crc32c(text, seed)); }

void append_tokens(std::vector<std::string>& to, std::vector<std::string> more) {
  std::ranges::move(more, std::back_inserter(to));
}

/// Reads a number, true, false or null. Equal numbers, such as 1, 1.0 and 10e-1, give the same text.
std::string read_json_literal(codec::JsonReader& in) {
  const std::string_view rest = in.rest();
  in.skip();
  const std::string_view word = rest.substr(0, rest.size() - in.rest().size());
  double number = 0;  // stays so beyond the range of doubles
  if (std::from_chars(word.data(), word.data() + word.size(), number).ec == std::errc::invalid_argument) return std::string{word};
  return std::to_string(number == 0 ? 0 : std::bit_cast<uint64_t>(number));
}

/// `path`: the hash of the keys so far. `keys`: null within an object. The reader bounds the depth.
void read_json_tokens(codec::JsonReader& in, uint32_t path, std::vector<std::string>& values, std::vector<std::string>* keys) {
  switch (in.peek()) {
    case '[': return in.array([&] { read_json_tokens(in, path, values, in.peek() == '"' ? keys : nullptr); });
    case '{': {
      std::map<std::string, std::vector<std::string>> members;  // of a repeated key the last value counts
      in.object([&](std::string_view key) {
        auto& member = members[std::string{key}];
        member.clear();
        read_json_tokens(in, codec::crc32c(":", codec::crc32c(key, path)), member, nullptr);
      });
      for (auto& [key, member] : members) {
        append_tokens(values, std::move(member));
        if (keys != nullptr) append_tokens(*keys, element_tokens(key));
      }
      return;
    }
    case '"': {
      const std::string text = in.string();
      if (keys != nullptr) append_tokens(*keys, element_tokens(text));
      return values.push_back(hashed_token('"' + text, path));
    }
    default: return values.push_back(hashed_token(read_json_literal(in), path));
  }
}

}  // namespace

JsonTokens json_tokens(std::string_view json) {
  JsonTokens tokens;
  codec::JsonReader in{json};
  read_json_tokens(in, 0, tokens.values, &tokens.keys);
  if (!in.ok()) return {};
  return tokens;
}

/// Cuts at every comma, quoted or not, and drops every character that quoting may add. So an array needs no parser here, whose
/// rules would become a part of the format.
std::vector<std::string> element_tokens(std::string_view element) {
  constexpr std::string_view syntax = "{}\"\\";
  std::vector<std::string> keys(1);
  for (const char c : element) {
    if (c == ',') keys.emplace_back();
    else if (!syntax.contains(c) && !array_spaces.contains(c)) keys.back() += c;
  }
  // ?& ignores NULL among its keys.
  for (std::string& key : keys) key = hashed_token(equal_nocase(key, "null") ? std::string_view{} : key);
  return keys;
}

std::string blank_token() { return hashed_token({}); }

std::vector<std::string> array_tokens(std::string_view array) {
  const size_t brace = array.find('{');  // bounds may stand before it
  if (brace != array.npos) return element_tokens(array.substr(brace));
  std::string listed{array};  // an int2vector has spaces between its elements
  std::ranges::replace(listed, ' ', ',');
  return element_tokens(listed + ',');
}

}  // namespace ddb::sql
