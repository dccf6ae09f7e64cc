// The words of any SQL text that could be names, for callers that may get too many but must miss none.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace ddb::sql {

struct ParsedStatement;

/// Visits each token that could name a table, without its quotes. SQLite also takes a string for that.
void for_each_name(std::string_view sql, const std::function<void(std::string_view)>& visit);
/// The same for the tokens of a statement.
void for_each_name(const ParsedStatement& s, const std::function<void(std::string_view)>& visit);
/// As for_each_name(), but leaves out keywords, columns and aliases if the statement is a query or a change that has its tree already.
void for_each_object_name(const ParsedStatement& s, const std::function<void(std::string_view)>& visit);

/// A name, and the one that a dot joins to its left; empty: there is none. Both are in lower case.
struct PossibleName {
  std::string qualifier, name;

  auto operator<=>(const PossibleName&) const = default;
};
/// The names of a source in either dialect. Strings count as sources too, because they hold bodies of functions and names of sequences.
std::set<PossibleName> possible_names(std::string_view source);

/// False if the text cannot have the name, in any case or quotes. It is cheap, and only saves parsing: true proves nothing.
bool may_name(std::string_view sql, std::string_view name);

}  // namespace ddb::sql
