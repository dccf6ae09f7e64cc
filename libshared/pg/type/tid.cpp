#include "pg/type/tid.hpp"

#include <fmt/format.h>

#include "base/text.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

std::string tid_text(int64_t rowid) { return fmt::format("({},{})", rowid >> 16, rowid & 0xffff); }

std::optional<int64_t> rowid_of_tid(std::string_view text) {
  const size_t comma = text.find(',');
  if (!text.starts_with('(') || !text.ends_with(')') || comma == text.npos) return std::nullopt;
  const auto block = number_in<int64_t>(trimmed(text.substr(1, comma - 1)));
  const auto place = number_in<uint16_t>(trimmed(text.substr(comma + 1, text.size() - comma - 2)));
  if (!block || !place || *block << 16 >> 16 != *block) return std::nullopt;
  return *block << 16 | *place;
}

}  // namespace ddb::pg
