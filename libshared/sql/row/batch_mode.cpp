#include "sql/row/batch_mode.hpp"

#include <array>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

std::string_view batch_mode_name(BatchMode mode) {
  constexpr std::array names{"auto", "off", "force"};
  return names.at(std::to_underlying(mode));
}

std::optional<BatchMode> find_batch_mode(std::string_view name) {
  for (const BatchMode mode : {BatchMode::automatic, BatchMode::off, BatchMode::force})
    if (equal_nocase(name, batch_mode_name(mode))) return mode;
  return equal_nocase(name, "on") ? std::optional{BatchMode::automatic} : std::nullopt;
}

}  // namespace ddb::sql
