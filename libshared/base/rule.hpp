// A switch where a rule of the protocols is kept, so that tests can show what goes wrong without it.
//
//   if (DDB_KEEPS("P3") && newest > read_ts) return conflict;
//
// Tests and programs are made of the same objects. t/sim/mutants.txt says which test finds each rule.
#pragma once

namespace ddb {

/// Returns true for the rule that a test runs without. Only test programs contain code that sets it (t/sim/drop_rule.hpp), and no
/// library can bind to it. It is not a weak function, because gold gives an undefined hidden one an address that is not null.
[[gnu::visibility("hidden")]] inline bool (*dropped_rule_hook)(const char* rule) noexcept = nullptr;

[[gnu::cold, gnu::noinline]] inline bool is_rule_dropped(const char* rule) noexcept { return dropped_rule_hook(rule); }

}  // namespace ddb

#define DDB_KEEPS(rule) (::ddb::dropped_rule_hook == nullptr || !::ddb::is_rule_dropped(rule))
