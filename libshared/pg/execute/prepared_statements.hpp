// The prepared statements of one client, by name.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "pg/catalog/environment.hpp"
#include "pg/define/statement.hpp"

namespace ddb::pg {

constexpr size_t statements_bytes_max = 64 << 20;  // of all their texts

/// The empty name is that of the protocol's unnamed statement. Not thread-safe.
class PreparedStatements {
 public:
  /// 42P05: there is one of this name.
  SqlResult<void> check_free(const std::string& name) const;
  /// 26000. The pointer is valid until the statement is erased.
  SqlResult<std::shared_ptr<Statement>*> find(const std::string& name);
  /// What EXECUTE runs, or the statement itself.
  Statement& meant(Statement& statement);
  /// Those with names, for pg_prepared_statements.
  std::vector<Prepared> list() const;

  /// Replaces one of the same name. 53000: there are too many.
  SqlResult<void> keep(const std::string& name, std::shared_ptr<Statement> statement);
  /// The statement was made by this PREPARE.
  void note_source(const std::string& name, const std::string& text) { sources_[name] = text; }
  void erase(const std::string& name);
  void clear() { statements_.clear(), sources_.clear(), bytes_ = 0; }

 private:
  std::map<std::string, std::shared_ptr<Statement>> statements_;
  std::map<std::string, std::string> sources_;
  size_t bytes_ = 0;
};

}  // namespace ddb::pg
