// The schemas of all databases, which give names to keys.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::status {

/// Loads each schema when it is first needed. Errors: of env::Meta.
class Schemas {
 public:
  /// `meta` is the cluster's, and must outlive this.
  explicit Schemas(env::Meta& meta) : meta_{meta} {}

  /// Applies --database; an empty name selects nothing. not_found: there is no such database.
  Result<void> select(const std::string& name);
  /// The number of the selected database, or else zero for the main one.
  uint64_t selected() const { return selected_.value_or(0); }
  /// Whether the span has keys of the selected database; true if none is selected.
  bool is_selected(const env::KeySpan& span) const;

  /// The result is valid until forget().
  Result<const sql::Schema*> of(uint64_t database);
  void forget();

  /// Tables of other databases than selected() are called DATABASE:TABLE. Without a schema the key is a blob.
  sql::KeyName name_of(BytesView key);
  /// The end of a span, with its table if the span starts in another one.
  std::string end_of(const env::KeySpan& span);
  /// The names of the first `most` tables that can have rows in the span, written as by name_of().
  std::vector<std::string> tables_in(const env::KeySpan& span, size_t most);

 private:
  const std::map<uint64_t, std::string>& database_names();
  std::string database_name(uint64_t database);

  env::Meta& meta_;
  std::optional<uint64_t> selected_;
  std::map<uint64_t, Result<sql::Schema>> schemas_;
  std::optional<std::map<uint64_t, std::string>> names_;
};

}  // namespace ddb::status
