// The tables and views that one SQLite connection knows: only those that its SQL has named.
//
// A table is a module, which can be registered at any time. A view is a row of SQLite's own schema, which must not change while a stage
// is in use, because that ends by a rollback. So a session that may prepare unforeseen SQL then, as stored functions do, gets all views first.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sql/read/read_context.hpp"
#include "sql/row/prepare_hook.hpp"

namespace ddb::sql {

/// Its calls are those of ReadTables. `context` outlives it. Not thread-safe.
class DeclaredRelations {
 public:
  using Provide = std::function<void(sqlite3*, const std::string&)>;

  explicit DeclaredRelations(ReadContext& context);
  ~DeclaredRelations() { forget_tables(); }  // NOLINT(bugprone-exception-escape): it calls at() only after contains()

  void provide_by(Provide provide) { provide_ = std::move(provide); }
  /// Call it when the context has another schema.
  Result<void> follow_schema(bool has_temporary);
  Result<void> create_all_views();
  void forget_views();
  void forget_tables();
  size_t views() const { return views_.size(); }

 private:
  Result<void> before_prepare(std::string_view sql, const ParsedStatement* parsed);
  void declare_named(std::string_view sql, const ParsedStatement* parsed = nullptr);
  void declare(std::string_view name);
  Result<void> declare_for_temporary();
  void add_beyond();
  void want(const View& view);
  void want_all_views();
  Result<void> create_missing();
  Result<void> create(const View& view);
  void remove_module(const std::string& name) const;
  void remove_tables(const Schema& schema);
  Result<void> remove_views();
  std::string text_of(const SchemaObject& view) const;

  ReadContext& context_;
  Provide provide_;
  SharedMap<Table> tables_;
  std::map<std::string, std::string> views_;     // name, SQL as text_of() has it
  std::map<std::string, std::string> provided_;  // name, SQL of the stand-in
  std::vector<std::string> beyond_;              // names of tables as the other side of a migration has them (SC10)
  std::set<uint64_t> missing_;                   // ids of views that are wanted and not yet created
  bool has_schema_ = false;                      // false from forget_views() or forget_tables() until follow_schema()
  bool wants_all_views_ = false;
  PrepareHook hook_;
};

}  // namespace ddb::sql
