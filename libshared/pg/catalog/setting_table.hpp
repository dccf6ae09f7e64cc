// The run-time parameters that there are, with what PostgreSQL 15 says of them in pg_settings.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace ddb::pg {

/// Empty: NULL in pg_settings.
struct SettingType {
  std::string_view name = "string";
  std::string_view min = {};
  std::string_view max = {};
  std::string_view unit = {};    // in which pg_settings has a number: kB, 8kB, ms, s
  std::string_view values = {};  // of an enum: {a,b}

  /// Of "1.5s" or "1500", in `unit`; nullopt: it is no such number.
  std::optional<double> number(std::string_view text) const;
  std::string digits(double amount) const;
  /// A value as SHOW has it: "on" for "yes", "1min" for "60000". nullopt: the type has no such value.
  std::optional<std::string> shown(std::string_view text) const;
};

struct Setting {
  std::string_view name;
  SettingType type = {};
  std::string_view description = {};                   // empty: pg_settings lacks it
  std::optional<std::string_view> ignored_value = {};  // its first value, if nothing here goes by it
  std::string_view context = "user";
  std::string_view category = {};
};

/// In the order of their names.
std::span<const Setting> described_settings();

}  // namespace ddb::pg
