#include "sql/parse/function_traits.hpp"

#include <algorithm>
#include <array>

namespace ddb::sql {

namespace {

struct FunctionTraits {
  std::string_view name;  // without pg_
  Volatility volatility;
};

constexpr auto volatile_functions = std::to_array<FunctionTraits>({
    {"advisory_lock", Volatility::effects},
    {"advisory_lock_shared", Volatility::effects},
    {"advisory_unlock", Volatility::effects},
    {"advisory_unlock_all", Volatility::effects},
    {"advisory_unlock_shared", Volatility::effects},
    {"advisory_xact_lock", Volatility::effects},
    {"advisory_xact_lock_shared", Volatility::effects},
    {"cancel_backend", Volatility::effects},
    {"clock_timestamp", Volatility::varies},
    {"gen_random_bytes", Volatility::varies},
    {"gen_random_uuid", Volatility::varies},
    {"gen_salt", Volatility::varies},
    {"nextval", Volatility::effects},
    {"notify", Volatility::effects},
    {"random", Volatility::varies},
    {"randomblob", Volatility::varies},
    {"set_config", Volatility::effects},
    {"setseed", Volatility::effects},
    {"setval", Volatility::effects},
    {"sleep", Volatility::varies},
    {"sleep_for", Volatility::varies},
    {"sleep_until", Volatility::varies},
    {"terminate_backend", Volatility::effects},
    {"timeofday", Volatility::varies},
    {"try_advisory_lock", Volatility::effects},
    {"try_advisory_lock_shared", Volatility::effects},
    {"try_advisory_xact_lock", Volatility::effects},
    {"try_advisory_xact_lock_shared", Volatility::effects},
    {"uuid_generate_v1", Volatility::varies},
    {"uuid_generate_v1mc", Volatility::varies},
    {"uuid_generate_v4", Volatility::varies},
});
static_assert(std::ranges::is_sorted(volatile_functions, {}, &FunctionTraits::name));

}  // namespace

Volatility volatility_of(std::string_view function) {
  if (function.starts_with("pg_")) function.remove_prefix(3);
  const auto* const found = std::ranges::lower_bound(volatile_functions, function, {}, &FunctionTraits::name);
  return found != volatile_functions.end() && found->name == function ? found->volatility : Volatility::stable;
}

bool synchronizes(std::string_view function) {
  if (function.starts_with("pg_")) function.remove_prefix(3);
  if (volatility_of(function) == Volatility::effects) return !writes_sequence(function) && function != "notify";
  return function == "sleep" || function == "clock_timestamp" || function == "timeofday";
}

bool writes_sequence(std::string_view function) { return function == "nextval" || function == "setval"; }

}  // namespace ddb::sql
