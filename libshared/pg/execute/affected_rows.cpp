#include "pg/execute/affected_rows.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <span>

#include "base/assert.hpp"
#include "codec/row.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

struct AffectedRows::Function {
  static AffectedRows& self(sqlite3_context* context) { return *static_cast<AffectedRows*>(sqlite3_user_data(context)); }

  static std::string key_of(std::span<sqlite3_value*> values) {
    std::vector<codec::ValueView> cells;
    for (sqlite3_value* const value : values) cells.push_back(sql::view_of(value));
    return codec::encode_row(0, cells);
  }

  static void affects(sqlite3_context* context, int count, sqlite3_value** values) {
    const std::span key{values, static_cast<size_t>(count)};
    if (self(context).is_dry_pass_ || std::ranges::count(key, SQLITE_NULL, sqlite3_value_type) > 0)
      return;  // NULL conflicts with nothing
    if (!self(context).now_.keys.insert(key_of(key)).second)
      sql::set_error(context, {SqlState::cardinality_violation, "ON CONFLICT DO UPDATE command cannot affect row a second time"});
  }
  static void inserts(sqlite3_context* context, int count, sqlite3_value** values) {
    if (!self(context).is_dry_pass_) self(context).now_.keys.insert(key_of({values, static_cast<size_t>(count)}));
    sqlite3_result_int(context, 1);
  }
  static void inserted(sqlite3_context* context, int count, sqlite3_value** values) {
    sqlite3_result_int(context, self(context).now_.keys.contains(key_of({values, static_cast<size_t>(count)})) ? 1 : 0);
  }
  static void keep(sqlite3_context* context, int count, sqlite3_value** values) {
    for (int i = 2; i + 1 < count && !self(context).is_dry_pass_; i += 2)
      self(context).now_.kept.insert_or_assign({key_of({values + 1, 1}), sqlite3_value_int64(values[i])},
                                               codec::to_owned(sql::view_of(values[i + 1])));
    if (count > 0) sqlite3_result_value(context, values[0]);
  }
  static void kept(sqlite3_context* context, int count, sqlite3_value** values) {
    const auto& all = self(context).now_.kept;
    const auto found = count < 2 ? all.end() : all.find({key_of({values, 1}), sqlite3_value_int64(values[1])});
    if (found != all.end()) sql::set_result(context, codec::to_view(found->second));
    else if (count > 2) sqlite3_result_value(context, values[2]);
    else if (!self(context).is_dry_pass_)
      sql::set_error(context,
                     {SqlState::feature_not_supported, "RETURNING of another table's column is not supported for this change"});
  }
};

Result<void> AffectedRows::add_to(sqlite3* db) {
  for (const auto& [name, body] : {std::pair{"pg_affects", &Function::affects}, std::pair{"pg_inserts", &Function::inserts},
                                   std::pair{"pg_inserted", &Function::inserted}, std::pair{"pg_keep", &Function::keep},
                                   std::pair{"pg_kept", &Function::kept}})
    if (sqlite3_create_function_v2(db, name, -1, SQLITE_UTF8, this, body, nullptr, nullptr, nullptr) != SQLITE_OK)
      return std::unexpected(sql::sqlite_error(db));
  return {};
}

void AffectedRows::begin(sql::TriggerPass pass) {
  is_dry_pass_ = pass == sql::TriggerPass::dry;
  if (pass == sql::TriggerPass::begins)
    of_callers_.push_back(now_.empty() ? nullptr : std::make_unique<Known>(std::exchange(now_, {})));
  if (pass != sql::TriggerPass::ends) return;
  DDB_ASSERT(!of_callers_.empty());  // each end has its beginning
  if (of_callers_.back() != nullptr) now_ = std::move(*of_callers_.back());
  else if (!now_.empty()) now_ = {};
  of_callers_.pop_back();
}

}  // namespace ddb::pg
