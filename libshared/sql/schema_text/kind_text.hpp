// The CREATE VIEW that stands for an object of another kind in dumps, in SQLite and for earlier releases:
//
//   CREATE VIEW "shop.mood" /* kind: enumeration */ (enum_label) AS VALUES ('glad'), ('sad')
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct KindView {
  std::string_view name;
  ObjectKind kind;
  std::string_view query;
  std::string_view comment = {};
  bool may_exist = false;  // IF NOT EXISTS

  std::string text() const;
};

/// Returns the kind that a CREATE VIEW states; unstated: none.
ObjectKind stated_kind(const ParsedStatement& create);
/// Returns the token of a CREATE VIEW behind which its comment stands.
size_t token_before_query(const ParsedStatement& create);
/// Returns the texts of VALUES, row after row; nullopt: it is another query.
std::optional<std::vector<std::string>> listed_texts(const ParsedStatement& query);
/// Returns the text of a SELECT of one; nullopt: it is another query.
std::optional<std::string> selected_text(const ParsedStatement& query);

}  // namespace ddb::sql
