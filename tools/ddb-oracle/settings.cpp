#include "settings.hpp"

#include <algorithm>

#include "cli/spelling.hpp"
#include "policy/thresholds.hpp"
#include "proto/clocks.hpp"
#include "proto/closed_lag.hpp"
#include "proto/collect.hpp"
#include "proto/meta_keys.hpp"
#include "proto/strict.hpp"

namespace ddb::oracle {

Result<void> check_setting(const std::string& key, const std::string& value) {
  if (!key.starts_with(proto::config_prefix)) return {};
  if (key == proto::config_regional_clocks || key == proto::config_strict) {
    if (value == "on" || value == "off") return {};
    return fail(Code::refused, key + " takes on or off, not \"" + value + "\"",
                key == proto::config_strict ? "see ddb-pg(7)" : "see ddb-regions(7)");
  }
  // t/2000-oracle.t puts each one that the manual lists.
  const std::vector<std::string> settings{
      proto::config_replicas,       proto::config_oracle_place, proto::config_collect_age, proto::config_closed_lag,
      proto::config_check_interval, "config/split_bytes",       "config/split_requests",   "config/split_cpu",
      "config/split_network",       "config/repair_after",      "config/balance_after",    "config/expire_interval",
      "config/expire_rate",         "config/copy_rate"};
  if (std::ranges::find(settings, key) == settings.end()) {
    const std::string meant = cli::nearest(key, settings);
    return fail(Code::refused, "there is no setting " + key,
                (meant.empty() ? "ddb-oracle(1) lists them" : "perhaps " + meant) + "; --yes writes it all the same");
  }
  const bool is_number = !value.empty() && value.find_first_not_of("0123456789") == std::string::npos;
  if (is_number || key == proto::config_oracle_place) return {};
  return fail(Code::refused, key + " takes a whole number without a unit, not \"" + value + "\"", "see ddb-oracle(1)");
}

std::vector<std::string> complaints_about(const std::string& key, const std::string& value) {
  env::MetaRange one;
  one.entries.emplace_back().key = key;
  one.entries.back().value = value;
  std::vector<std::string> complaints;
  (void)policy::read_thresholds(one, complaints);
  return complaints;
}

}  // namespace ddb::oracle
