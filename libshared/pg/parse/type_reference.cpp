#include "pg/parse/type_reference.hpp"

#include "pg/parse/scan.hpp"

namespace ddb::pg {

std::optional<TypeReference> TypeReference::of(std::string_view words) {
  if (!words.contains('%')) return std::nullopt;
  const Tokens tokens = scan(words);
  const size_t count = tokens.last();
  if (count < 3 || !tokens.is(count - 2, "%")) return std::nullopt;
  if (!tokens.is(count - 1, "TYPE")) return TypeReference{words.substr(0, tokens[count - 2].offset)};
  if (count < 5) return std::nullopt;
  return TypeReference{words.substr(0, tokens[count - 4].offset), tokens.name(count - 3)};
}

}  // namespace ddb::pg
