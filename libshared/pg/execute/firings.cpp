#include "pg/execute/firings.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

constexpr size_t bytes_max = 64 << 20;  // rows of one statement

std::string text_of(sqlite3_value* value) {
  const auto* const text = reinterpret_cast<const char*>(sqlite3_value_text(value));
  return text == nullptr ? std::string{} : std::string{text, static_cast<size_t>(sqlite3_value_bytes(value))};
}

}  // namespace

struct Firings::Functions {
  static Firings& self(sqlite3_context* context) { return *static_cast<Firings*>(sqlite3_user_data(context)); }

  static void fires(sqlite3_context* context, int, sqlite3_value** arguments) {
    const Firings& all = self(context);
    sqlite3_result_int(context, !all.looks_ && !all.passed.contains(text_of(arguments[0])));
  }

  /// 'old' and 'new' with a row's values, in parts, and then 'run' with the trigger's name; or only 'once' with it.
  static void fire(sqlite3_context* context, int count, sqlite3_value** arguments) {
    Firings& all = self(context);
    const std::string what = text_of(arguments[0]);
    if (what == "run" || what == "once") {
      all.on_fire();
      all.next_.trigger = text_of(arguments[1]);
      all.next_.each_row = what == "run";
      if (all.next_.each_row || all.once_.insert(all.next_.trigger).second) all.noted_.push_back(std::exchange(all.next_, {}));
      return;
    }
    std::vector<codec::Value>& row = what == "old" ? all.next_.old_row : all.next_.new_row;
    for (int i = 1; i < count; ++i) {
      row.push_back(codec::to_owned(sql::view_of(arguments[i])));
      all.bytes_ += sizeof(codec::Value) + static_cast<size_t>(sqlite3_value_bytes(arguments[i]));
    }
    if (all.bytes_ > bytes_max)
      sqlite3_result_error(context, "the rows for which triggers run take more than 64 MB: change fewer at a time", -1);
  }
};

Result<void> Firings::add_to(sqlite3* db) {
  int rc = sqlite3_create_function_v2(db, "pg_fires", -1, SQLITE_UTF8, this, Functions::fires, nullptr, nullptr, nullptr);
  if (rc == SQLITE_OK)
    rc = sqlite3_create_function_v2(db, "pg_fire", -1, SQLITE_UTF8, this, Functions::fire, nullptr, nullptr, nullptr);
  return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sql::sqlite_error(db));
}

std::vector<Firing> Firings::take() {
  std::ranges::stable_partition(noted_, &Firing::each_row);
  once_.clear();
  return std::exchange(noted_, {});
}

void Firings::begin(sql::TriggerPass pass) {
  looks_ = pass == sql::TriggerPass::looks;
  if (pass != sql::TriggerPass::begins) return;
  noted_.clear();
  once_.clear();
  next_ = {};
  bytes_ = 0;
}

}  // namespace ddb::pg
