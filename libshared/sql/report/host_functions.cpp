#include "sql/report/host_functions.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <utility>

namespace ddb::sql::report {

namespace {

constexpr const char* inputs_pointer_type = "ddb inputs";

void give_host_input(sqlite3_context* context, int, sqlite3_value** arguments) {
  const auto* const inputs = static_cast<std::span<const ValueView>*>(sqlite3_value_pointer(arguments[0], inputs_pointer_type));
  if (inputs != nullptr) set_result(context, (*inputs)[static_cast<size_t>(sqlite3_value_int(arguments[1]))]);
}

}  // namespace

void add_input_function(sqlite3* db) {
  sqlite3_create_function_v2(db, "$input", 2, SQLITE_UTF8 | SQLITE_DIRECTONLY, nullptr, give_host_input, nullptr, nullptr,
                             nullptr);
}

std::string HostFunctions::input_sql(size_t place) { return fmt::format("\"$input\"(?1, {})", place); }

std::string HostFunctions::constant_sql(size_t place) { return fmt::format("?{}", place + 2); }

Result<uint32_t> HostFunctions::add(std::string expression, std::vector<Value> constants) {
  const auto known = std::ranges::find_if(functions_, [&](const Function& one) {
    return one.expression == expression &&
           std::ranges::equal(one.constants, constants, codec::identical, codec::to_view, codec::to_view);
  });
  const auto number = static_cast<uint32_t>(known - functions_.begin());
  if (known != functions_.end()) return number;
  auto query = Query::prepare(
      db_, fmt::format(R"(WITH RECURSIVE "$calls" AS (SELECT 0 UNION ALL SELECT 0 FROM "$calls") SELECT {} FROM "$calls")",
                       expression));
  if (!query) return std::unexpected(query.error());
  functions_.push_back({std::move(expression), std::move(constants), *std::move(query)});
  const Function& added = functions_.back();
  sqlite3_bind_pointer(added.query.get(), 1, &inputs_, inputs_pointer_type, nullptr);
  for (int position = 2; const Value& constant : added.constants) added.query.bind(position++, codec::to_view(constant));
  return number;
}

Result<Value> HostFunctions::call(uint32_t function, std::span<const ValueView> inputs) {
  inputs_ = inputs;
  const Query& query = functions_[function].query;
  if (const auto stepped = query.next(); !stepped) return std::unexpected(stepped.error());
  return codec::to_owned(query.column(0));
}

}  // namespace ddb::sql::report
