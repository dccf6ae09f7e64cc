#include "pg/affected_rows.hpp"

#include <sqlite3.h>

#include <utility>

#include "codec/value.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

struct AffectedRows::Function {
  static void affects(sqlite3_context* context, int count, sqlite3_value** values) {
    AffectedRows& all = *static_cast<AffectedRows*>(sqlite3_user_data(context));
    if (all.looks_) return;
    std::string key;
    for (int i = 0; i < count; ++i) {
      const int type = sqlite3_value_type(values[i]);
      if (type == SQLITE_NULL) return;                                                 // which conflicts with nothing
      const double real = type == SQLITE_FLOAT ? sqlite3_value_double(values[i]) : 0;  // whose text is rounded
      const void* const bytes = type == SQLITE_FLOAT ? &real : sqlite3_value_blob(values[i]);
      const size_t size = type == SQLITE_FLOAT ? sizeof real : static_cast<size_t>(sqlite3_value_bytes(values[i]));
      key.append(1, static_cast<char>(type))
          .append(std::to_string(size))
          .append(":")
          .append(static_cast<const char*>(bytes), size);
    }
    if (!all.keys_.insert(std::move(key)).second)
      sqlite3_result_error(context, "ON CONFLICT DO UPDATE command cannot affect row a second time", -1);
  }
};

Result<void> AffectedRows::add_to(sqlite3* db) {
  const int rc =
      sqlite3_create_function_v2(db, "pg_affects", -1, SQLITE_UTF8, this, Function::affects, nullptr, nullptr, nullptr);
  return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sql::sqlite_error(db));
}

void AffectedRows::begin(sql::TriggerPass pass) {
  looks_ = pass == sql::TriggerPass::looks;
  if (pass == sql::TriggerPass::begins) keys_.clear();
}

}  // namespace ddb::pg
