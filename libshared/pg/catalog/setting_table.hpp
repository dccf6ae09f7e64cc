// The run-time parameters that there are, with what PostgreSQL 15 says of them in pg_settings.
#pragma once

#include <optional>
#include <span>
#include <string_view>

namespace ddb::pg {

/// Empty: NULL in pg_settings.
struct SettingType {
  std::string_view name = "string";
  std::string_view min = {};
  std::string_view max = {};
  std::string_view unit = {};    // in which pg_settings has a number: kB, 8kB, ms, s
  std::string_view values = {};  // of an enum: {a,b}
};

struct Setting {
  std::string_view name;
  SettingType type = {};
  std::string_view description = {};                   // empty: pg_settings lacks it
  std::optional<std::string_view> ignored_value = {};  // see ignored_setting()
  std::string_view context = "user";
  std::string_view category = {};
};

/// In the order of their names.
std::span<const Setting> described_settings();
/// The first value of a parameter of PostgreSQL's planner, its memory or its upkeep: nothing here goes by it, and a session has it
/// only once it is set. Names compare without case. nullopt: it is no such parameter.
std::optional<std::string_view> ignored_setting(std::string_view name);

}  // namespace ddb::pg
