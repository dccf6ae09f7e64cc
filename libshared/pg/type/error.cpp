#include "pg/type/error.hpp"

#include <algorithm>
#include <array>

namespace ddb::pg {

std::unexpected<SqlError> invalid_input(std::string_view type, std::string_view text) {
  constexpr std::array temporal{"date", "time", "timetz", "timestamp", "timestamptz", "interval"};
  const bool is_temporal = std::ranges::count(temporal, type.substr(0, type.find(' '))) > 0;
  return refuse(is_temporal ? SqlState::invalid_datetime_format : SqlState::invalid_text_representation,
                "invalid input syntax for type " + std::string{type} + ": \"" + std::string{text} + "\"");
}

}  // namespace ddb::pg
