// The definitions at any moment of a chain of backups: those at the end of a segment, and the journal of the next one (J14).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "backup/format.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::backup {

class Replay {
 public:
  /// Goes to the end of the segment, which is a full one or the next.
  void pass(const Head& head);

  /// The records of the next segment that came after the present definitions, in their order.
  std::vector<const sql::JournalRecord*> pending(const Head& next) const;
  /// The databases that have changes in the next segment which its journal does not tell: by programs of earlier releases, for example.
  std::set<uint64_t> unexplained(const Head& next) const;
  void apply(const proto::JournalEntry& entry);

  Metadata definitions() const;
  /// The counters at the end of the last segment.
  Metadata numbers() const;
  /// nullptr: there is no such key.
  const Bytes* find(const Bytes& key) const;
  /// Errors: as sql::SchemaStore::load(); not_found: there is no such database.
  Result<sql::Schema> schema(uint64_t database) const;
  /// Of the databases beside the main one, by their numbers.
  std::map<uint64_t, std::string> database_names() const;

 private:
  Metadata with_prefix(const Bytes& prefix) const;
  void set(const Bytes& key, std::optional<Bytes> value);

  std::map<Bytes, Bytes> keys_;
  std::map<Bytes, std::optional<Bytes>> replaced_;  // what apply() has changed since the end of the last segment
  std::map<Bytes, Bytes> numbers_;
  Revision revision_;  // of the metadata, at the end of the last segment
};

}  // namespace ddb::backup
