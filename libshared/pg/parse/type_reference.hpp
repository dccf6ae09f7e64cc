// PL/pgSQL's names for the type of a column or a row.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ddb::pg {

/// relation.column%TYPE, or relation%ROWTYPE. It refers to the text.
struct TypeReference {
  /// nullopt: the words are none.
  static std::optional<TypeReference> of(std::string_view words);

  std::string_view relation;  // as it is spelled
  std::string column = {};    // empty: the whole row
};

}  // namespace ddb::pg
