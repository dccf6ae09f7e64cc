// What the readers of definitions need beside the tree: parts of the statement's text, and the objects that names mean.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/scan.hpp"
#include "pg/parse/tree.hpp"
#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Nodes say where they begin, but not where they end; tokens do. It refers to all that it is given.
class DefinitionSource {
 public:
  /// Bytes [begin, end) of the statement.
  struct Part {
    size_t begin = 0;
    size_t end = 0;
  };
  /// `path`: the schemas that are searched for names; nullopt: there is none beside public.
  DefinitionSource(std::string_view statement, const sql::Schema& schema, const std::optional<std::vector<std::string>>& path);

  const sql::Schema& schema() const { return schema_; }
  std::string_view statement() const { return statement_; }
  std::string text(Part part) const { return std::string{statement_.substr(part.begin, part.end - part.begin)}; }

  /// What commas separate, from `offset` to the closing parenthesis or the end of the statement.
  std::vector<Part> items(size_t offset) const;
  /// The same within the first parentheses at or behind `offset`.
  std::vector<Part> list_at(size_t offset) const;
  /// Behind these parentheses.
  size_t behind_list(size_t offset) const;
  /// Behind the name, with its schema, that begins at `offset`.
  size_t behind_name(size_t offset) const;
  /// Where a keyword or symbol stands first, from `offset` on and outside parentheses; the statement's size: nowhere.
  size_t find(size_t offset, std::string_view word) const;

  /// The stored name of a relation or type, whether it exists or not.
  std::string existing(std::string_view schema, std::string_view name) const;
  std::string existing(const Node& relation) const { return existing(relation["schemaname"].text(), relation["relname"].text()); }

  const Tokens& tokens() const { return tokens_; }
  size_t token_at(size_t offset) const { return tokens_.index_at(offset); }
  std::string_view at(size_t token) const { return tokens_.text(token); }
  size_t next_outside(size_t token) const { return tokens_.next_outside(token); }

 private:
  std::string_view statement_;
  const sql::Schema& schema_;
  const std::optional<std::vector<std::string>>& path_;
  Tokens tokens_;
};

}  // namespace ddb::pg
