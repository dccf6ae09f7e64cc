// ALTER TABLE ... DISABLE TRIGGER suspends checks of foreign keys, so that fixtures and pg_dump --disable-triggers load rows in any order.
#include "pg/backend_inside.hpp"
#include "pg/catalog/catalog.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

SqlResult<void> Backend::relieve(const std::string& table, const DisableTriggers& relief) {
  const auto schema = with_temporaries();
  const sql::Table* const found = schema->find_table(table);
  if (found == nullptr) return refuse("42P01", "relation \"" + table + "\" does not exist");
  const auto access = surroundings_.access ? surroundings_.access() : nullptr;
  const sql::Role* const role = access ? access->find(role_) : nullptr;
  if (role_ != sql::everybody && (role == nullptr || !role->superuser) && owner_oid(*schema, found->id) != role_oid(role_))
    return refuse("42501", "must be owner of table " + table);
  if (!relieved_at_begin_ && (block_ || implicit_)) relieved_at_begin_ = relieved_;
  if (relief.of_triggers) relieved_[sql::to_lower(table)] = relief;
  else relieved_.erase(sql::to_lower(table));
  return {};
}

bool Backend::relieves() {
  if (relief_version_ != settings_.version()) {
    relief_version_ = settings_.version();
    replica_ = settings_.get("session_replication_role") == "replica";
  }
  return replica_ || !relieved_.empty() || relief_.of_keys || relief_.of_triggers;
}

SqlResult<void> Backend::mind(std::string_view table) {
  const auto found = relieved_.find(sql::to_lower(table));
  const DisableTriggers wanted = replica_                   ? DisableTriggers{true, true}
                                 : found == relieved_.end() ? DisableTriggers{}
                                                            : found->second;
  if (wanted.of_keys == relief_.of_keys && wanted.of_triggers == relief_.of_triggers) return {};
  if (auto minded = session_->mind(!wanted.of_keys, !wanted.of_triggers); !minded)
    return std::unexpected(sql::to_sql_error(minded.error()));
  relief_ = wanted;
  return {};
}

}  // namespace ddb::pg
