#include "pg/execute/unpopulated.hpp"

#include <map>
#include <string>
#include <utility>

#include "sql/bind/sources.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

class UnpopulatedViews {
 public:
  explicit UnpopulatedViews(const sql::Schema& schema) {
    for (const auto& [id, table] : schema.tables)
      if (!descriptor_of(table).is_populated) by_reader_[sql::to_lower(table.name)] = table.identity.name;
    for (size_t known = 0; std::exchange(known, by_reader_.size()) < by_reader_.size();)
      for (const auto& [id, view] : schema.views)
        if (std::string found = read_by(view.sql); !found.empty()) by_reader_[sql::to_lower(view.name)] = std::move(found);
  }

  /// The name of one; empty: it reads none.
  std::string read_by(std::string_view sql) const {
    std::string out;
    const auto note = [&](const std::string& relation) {
      if (const auto found = by_reader_.find(sql::to_lower(relation)); found != by_reader_.end()) out = found->second;
      return !out.empty();
    };
    if (!by_reader_.empty()) sql::may_use_relation(sql::parse_statement(sql), note);
    return out;
  }

 private:
  std::map<std::string, std::string> by_reader_;  // each is its own reader too
};

}  // namespace

SqlResult<void> check_populated(std::string_view sql, const sql::Schema& schema, const sql::Strictness& strictness) {
  const std::string name = schema.derived<UnpopulatedViews>()->read_by(sql);
  if (name.empty() || strictness.allows(sql::Leniency::unpopulated_view)) return {};
  return refuse("55000", "materialized view \"" + name + "\" has not been populated", "run REFRESH MATERIALIZED VIEW");
}

}  // namespace ddb::pg
