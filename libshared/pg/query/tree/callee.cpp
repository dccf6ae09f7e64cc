#include "pg/query/tree/callee.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

bool is_polymorphic_array(std::string_view type) { return type == "anyarray" || type == "anycompatiblearray"; }

size_t polymorph_of(std::string_view type, bool range) { return (type.starts_with("anycompatible") ? 1 : 0) + (range ? 2 : 0); }

std::string Callee::stored_name() const {
  std::string types;
  for (const Column& argument : arguments) types += (types.empty() ? "" : ", ") + argument.type;
  return fmt::format("{}({})", name, types);
}

bool is_polymorphic(std::string_view type) {
  return is_polymorphic_array(type) || type == "anyelement" || type == "anynonarray" || type == "anyenum" ||
         type == "anycompatible" || type == "anycompatiblenonarray" || type == "anyrange" || type == "anycompatiblerange" ||
         type == "anymultirange" || type == "anycompatiblemultirange";
}

std::string aggregate_part(const std::string& function, size_t arguments) {
  const auto ends_with = [&](std::string_view ending) {  // behind the name of a type
    const std::string_view type = std::string_view{function}.substr(0, function.size() - ending.size());
    return arguments == 2 && function.ends_with(ending) && std::ranges::count(types(), type, &Type::name) > 0;
  };
  if (ends_with("pl") || ends_with("_add")) return "$1 + $2";
  if (ends_with("mul") || ends_with("_mul")) return "$1 * $2";
  if (ends_with("cat") || ends_with("_concat")) return "$1 || $2";
  if (ends_with("larger") || ends_with("_larger")) return "greatest($1, $2)";
  if (ends_with("smaller") || ends_with("_smaller")) return "least($1, $2)";
  std::string list;
  for (size_t i = 1; i <= arguments; ++i) list += fmt::format("{}${}", i > 1 ? ", " : "", i);
  return fmt::format("{}.{}({})", shown_identifier(function) == function ? "public" : stored_routines, sql::quote_name(function),
                     list);
}

Kind variable_kind(Kind kind) {
  if (kind.type == oid::unknown) kind.type = dynamic;
  kind.nullable = true, kind.table = 0, kind.place = 0, kind.explicit_collation = false;
  return kind;
}

std::string kinds_text(std::span<const NamedKind> kinds) {
  Array out;
  for (const auto& [name, kind] : kinds)
    out.insert(out.end(), {name, std::to_string(kind.type), std::to_string(kind.modifier),
                           kind.fields && !is_composite(kind.type) ? std::optional{kinds_text(*kind.fields)} : std::nullopt});
  return array_text(out);
}

std::vector<NamedKind> kinds_of(std::string_view text) {
  const Array all = pg::array_of(text);
  std::vector<NamedKind> out;
  for (size_t i = 0; i + 3 < all.size(); i += 4) {
    const auto number = [&](size_t place) { return std::strtoll(all[place].value_or("").c_str(), nullptr, 10); };
    Kind kind{.type = static_cast<uint32_t>(number(i + 1)), .modifier = static_cast<int32_t>(number(i + 2))};
    kind.exact = kind.type == oid::numeric;
    if (all[i + 3]) kind.fields = std::make_shared<const std::vector<NamedKind>>(kinds_of(*all[i + 3]));
    out.push_back({all[i].value_or(""), std::move(kind)});
  }
  return out;
}

}  // namespace ddb::pg::queries
