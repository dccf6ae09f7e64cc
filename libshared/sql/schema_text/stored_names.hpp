// The grammar of stored names, by which SQLite's dialect says a schema and a name in one word:
//
//   [schema "."] [twin mark] name ["(" types of arguments ")"]
//
// Within one Schema each word has one place, and schema/twin_names.hpp finds a word for each place. Only that module and
// identities.hpp may ask what a name implies.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// One of these precedes a name whose plain spelling means something else (schema/twin_names.hpp).
constexpr std::array<std::string_view, 3> twin_marks{"~2~", "~3~", "~4~"};

/// Where an object with this stored name gets created: "shop.item" in shop, if that exists and does not leave the name out.
/// "shop." names the schema itself, which is in none. The result refers to both arguments.
ObjectPlace implied_place(const Schema& schema, std::string_view stored);
/// The only schema beside public that the stored name can imply; empty: none.
std::string_view implied_schema(std::string_view stored);
/// The own name of an index or a constraint of the table, for its stored one. A constraint in the table's text has no record.
std::string_view name_within(const Table& table, std::string_view stored);
/// "shop.price", for the routine "shop.price(integer)".
std::string_view without_arguments(std::string_view stored);

/// The definition of a schema that leaves these stored names in public, with those made of them, such as "audit.2024_pkey".
/// So a dump gives each object its place, in whichever order it is loaded.
std::string with_names_outside(std::string_view create, const std::vector<std::string>& names);

}  // namespace ddb::sql
