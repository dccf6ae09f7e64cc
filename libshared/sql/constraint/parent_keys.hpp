// Where the parents of rows are, for those who look at many rows and have no session.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "sql/row/real_table.hpp"
#include "sql/schema/foreign_key.hpp"

namespace ddb::sql {

/// One foreign key, whose schema it borrows. Not thread-safe.
class ParentKeys {
 public:
  /// The parent has a key of these columns that can be read.
  static bool can_look(const ForeignKey& key);
  static Result<std::unique_ptr<ParentKeys>> open(const ForeignKey& key);

  /// What is in the store if the row of the child has a parent: the parent's own key, or that of a unique entry. nullopt: it refers to
  /// nobody, for some of its columns are NULL. Empty: no parent can be like that.
  Result<std::optional<Bytes>> key_of(const RowView& child);
  /// "author has no row with id 17"
  std::string lacks(const RowView& child) const;

 private:
  explicit ParentKeys(const ForeignKey& key) : key_{key} {}

  const ForeignKey key_;
  Bytes prefix_;
  std::vector<KeyColumn> parts_;     // of the key in the store
  std::vector<size_t> children_;     // positions of the child's columns that they are compared with
  Table columns_;                    // those, with the parent's affinities
  std::unique_ptr<RealTable> real_;  // applies them; null: the child's are the same
};

}  // namespace ddb::sql
