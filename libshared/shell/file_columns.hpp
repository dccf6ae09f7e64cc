// Derives the columns of a new table from the records of a file.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "shell/column_type.hpp"
#include "shell/records.hpp"

namespace ddb::shell {

/// Looks at one column more than a table may have, and at no others.
class FileColumns {
 public:
  /// `json`: fields are matched by their names, otherwise by their places.
  void see(const Record& record, const NumberStyle& style, bool json);

  /// The names of JSON's members, each once, in the order in which they came.
  const std::vector<std::string>& members() const { return members_; }
  /// `place`: of a field, or among members().
  ColumnType type(size_t place) const;

 private:
  std::vector<std::string> members_;
  std::map<std::string, size_t> places_;  // of members, by their names in lower case
  std::vector<ColumnType> types_;
};

}  // namespace ddb::shell
