#include "pg/type/record.hpp"

#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

std::string record_text(const RecordFields& fields) {
  std::string out = "(";
  for (const auto& field : fields) {
    if (&field != fields.data()) out += ',';
    if (field) put_item(out, *field, "(),", true);
  }
  return out + ")";
}

std::optional<RecordFields> fields_of(std::string_view text) {
  text = trimmed(text);
  if (!take_prefix(text, "(") || !text.ends_with(')')) return std::nullopt;
  text.remove_suffix(1);
  RecordFields out;
  do out.push_back(take_item(text, "(),"));
  while (take_prefix(text, ","));
  return text.empty() ? std::optional{std::move(out)} : std::nullopt;
}

}  // namespace ddb::pg
