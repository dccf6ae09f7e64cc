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

/// `help`, `exit`, `quit`, and psql's commands with a backslash, as commands with a dot. Inside a statement such words may be
/// names: they stay, and get advice. nullopt: the line is none of these.
std::optional<ResolvedAlias> resolve_alias(std::string_view line, bool inside_statement);

}  // namespace ddb::shell
