// A statement of PostgreSQL's in SQLite's words. by_tree.cpp chooses who reads it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/context.hpp"
#include "pg/translate/names.hpp"
#include "pg/type/error.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg {

/// What lies in schemas beside public, called as it is stored (namespaces.hpp); `path`: those that are searched. nullopt: nothing changes.
std::optional<sql::Edits> qualified_names(std::string_view statement, const sql::Schema& schema,
                                          const std::vector<std::string>& path);

/// A definition for who does not look for names in public, as pg_dump: what lies there is called public.item.
std::string with_public(std::string_view definition, const sql::Schema& schema);

namespace queries {
struct Written;
}

/// What a client's session adds to the meaning of a statement.
struct ClientFacts {
  Zone zone = {};                             // of literals
  std::span<const uint32_t> parameters = {};  // the types that it has declared
  std::string_view alias_prefix = {};         // as queries::Context has it
  queries::Describe describe = {};            // the same
  std::optional<std::vector<std::string>> path = {};
  bool view = false;                          // the same
};

/// One statement in SQLite's words.
class Translation {
 public:
  /// 42704: a cast to a type that does not exist; 0A000: a construct without a bridge. Without a schema no column has a type.
  static SqlResult<Translation> of(std::string_view statement, const sql::Schema* schema = nullptr,
                                   const ClientFacts& client = {});
  static Translation of(std::string_view statement, queries::Written written);
  /// As earlier releases read every statement. Literals are left to typed_literals().
  static SqlResult<Translation> by_tokens(std::string_view statement, const sql::Schema* schema);

  /// Of a text that is in SQLite's words already.
  static Translation none(std::string_view sql) { return Translation{sql::Edits{sql}}; }

  const std::string& sql() const { return sql_; }
  /// It was written from its parse tree.
  bool by_tree() const { return by_tree_; }
  bool is_typed() const { return typed_; }
  /// Of a cursor's query.
  void set_columns(std::vector<NamedKind> columns) { columns_ = std::move(columns); }
  /// It says FOR UPDATE, or one of its weaker forms.
  bool locks() const { return lock_mode_ != env::LockMode::none; }
  /// The strongest that it says.
  env::LockMode lock_mode() const { return lock_mode_; }
  /// And SKIP LOCKED, or NOWAIT: see locking_query.hpp.
  bool minds_locks() const { return minds_locks_; }
  /// By number from 1: of parameters that are cast.
  const std::map<size_t, uint32_t>& parameter_types() const { return parameter_types_; }
  /// Those of type numeric that have to keep all digits.
  const std::set<size_t>& exact_parameters() const { return exact_parameters_; }
  /// Of what it returns, as far as its text and the schema tell; empty: they do not.
  const std::vector<NamedKind>& columns() const { return columns_; }
  /// Where in the statement an offset of sql() comes from.
  size_t original_offset(size_t offset) const {
    return simpler(edits_.original_offset(further_.original_offset(offset)), simpler_);
  }
  /// See names.hpp.
  bool quote_as_names() { return pg::quote_as_names(sql_); }
  /// Its statement was made by these of another one.
  void come_after(sql::Edits earlier) { simpler_.insert(simpler_.begin(), std::move(earlier)); }
  /// Edits of sql().
  void change(sql::Edits further) { further_ = std::move(further), sql_ = further_.apply(); }

 private:
  static SqlResult<Translation> of(std::string_view statement, const sql::Schema* schema, size_t& work);
  static SqlResult<Translation> of_written(std::string_view statement, size_t begin, size_t end, queries::Written written);
  friend class Translator;
  friend class TreeTranslator;
  static size_t simpler(size_t offset, const std::vector<sql::Edits>& steps) {
    for (auto step = steps.rbegin(); step != steps.rend(); ++step) offset = step->original_offset(offset);
    return offset;
  }
  explicit Translation(sql::Edits edits) : edits_{std::move(edits)}, sql_{edits_.apply()}, further_{sql_} {}
  std::vector<sql::Edits> simpler_;  // what was done before
  sql::Edits edits_;                 // their original may be gone: places need but its length
  std::string sql_;
  sql::Edits further_;
  env::LockMode lock_mode_ = env::LockMode::none;
  bool minds_locks_ = false;
  std::map<size_t, uint32_t> parameter_types_;
  std::set<size_t> exact_parameters_;
  std::vector<NamedKind> columns_;
  bool typed_ = false;  // a reader has understood all of it
  bool by_tree_ = false;
};

}  // namespace ddb::pg
