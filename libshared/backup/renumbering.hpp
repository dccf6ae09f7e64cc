// Restored objects get ids that the cluster has never used, and so do the keys of their rows (J13).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// Keeps the order of ids, which is the order of creation.
class Renumbering {
 public:
  /// Of all objects in the schema, those of an open migration included.
  explicit Renumbering(sql::Schema saved);

  uint64_t count() const { return ids_.size(); }
  /// Two renumberings with the same signature map keys alike, if they begin at the same id.
  Bytes signature() const;
  /// The new ids are count() from this one on. Before the calls below.
  void begin_at(uint64_t first);

  /// The objects with their new ids, as if this version of the schema had made them all at this time.
  sql::Schema objects(uint64_t version, Timestamp now) const;
  /// nullopt: no object has it.
  std::optional<uint64_t> id(uint64_t saved) const;
  /// nullopt: it is no row or index entry of these objects.
  std::optional<Bytes> key(BytesView saved) const;
  /// The same of what keys begin with, which may be a table's id alone.
  std::optional<Bytes> prefix(BytesView saved) const;

 private:
  sql::Schema saved_;
  std::map<uint64_t, uint64_t> ids_;
  std::set<std::pair<uint64_t, uint64_t>> stored_;  // what keys begin with: a table, and its rows or an index
};

}  // namespace ddb::backup
