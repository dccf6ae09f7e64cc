// Maps commands of psql and other shells, such as \dt and quit, to dot commands.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ddb::shell {

struct ResolvedAlias {
  std::string line;    // to be run instead, with its newline
  std::string advice;  // whole lines, to be shown first; may be empty
};

/// Translates `help`, `exit`, `quit` and psql's backslash commands to dot commands. Inside a statement such words may be
/// identifiers, so they are kept and only advice is added. Returns nullopt for other lines.
std::optional<ResolvedAlias> resolve_alias(std::string_view line, bool inside_statement);

/// The hint for a failed statement of a script that begins with a backslash command. Empty for other statements.
std::string advice_for_psql(std::string_view statement);

}  // namespace ddb::shell
