#include "shell/file_columns.hpp"

#include "sql/parse/lexer.hpp"

namespace ddb::shell {

void FileColumns::see(const Record& record, const NumberStyle& style, bool json) {
  constexpr size_t columns_max = 2000;  // SQLite's limit
  for (size_t i = 0; i < record.fields.size() && types_.size() <= columns_max; ++i) {
    const size_t place = json ? places_.try_emplace(sql::to_lower(record.names[i]), types_.size()).first->second : i;
    if (place == types_.size()) {
      types_.emplace_back();
      if (json) members_.push_back(record.names[i]);
    }
    types_[place].see(record.fields[i], record.line, style, json);
  }
}

ColumnType FileColumns::type(size_t place) const {
  ColumnType out = place < types_.size() ? types_[place] : ColumnType{};
  out.compare_with(types_);
  return out;
}

}  // namespace ddb::shell
