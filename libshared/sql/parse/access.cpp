#include "sql/parse/access.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

namespace ddb::sql {

namespace {

const Role* find_role(std::span<const Role> stored, const auto& wanted, auto field) {
  for (const std::span<const Role> roles : {stored, predefined_roles()})
    if (const auto found = std::ranges::find(roles, wanted, field); found != roles.end()) return &*found;
  return nullptr;
}

}  // namespace

std::span<const Role> predefined_roles() {
  using namespace predefined;
  static const std::vector<Role> all{
      {.id = read_all_data, .name = "pg_read_all_data"},
      {.id = write_all_data, .name = "pg_write_all_data"},
      {.id = monitor, .name = "pg_monitor", .member_of = {{read_all_settings}, {read_all_stats}, {stat_scan_tables}}},
      {.id = read_all_settings, .name = "pg_read_all_settings"},
      {.id = read_all_stats, .name = "pg_read_all_stats"},
      {.id = stat_scan_tables, .name = "pg_stat_scan_tables"},
      {.id = signal_backend, .name = "pg_signal_backend"},
  };
  return all;
}

const Role* Access::find(std::string_view name) const { return find_role(roles, name, &Role::name); }

const Role* Access::find(uint64_t id) const { return find_role(roles, id, &Role::id); }

bool Access::is_invoker_view(uint64_t view) const { return std::ranges::count(invoker_views, view) > 0; }

/// Those releases accept default privileges IN SCHEMA public themselves.
bool Access::needs_scopes() const {
  const auto is_new = [](const DefaultGrant& one) {
    return one.on > DefaultsOn::sequences || (one.schema != the_database && one.schema != public_schema);
  };
  return !revocations.empty() || !invoker_views.empty() || std::ranges::any_of(defaults, is_new);
}

bool Access::restricts_owners() const {
  const auto restricts = [](const auto& one) { return one.revoked != 0; };
  return std::ranges::any_of(owners, restricts) || std::ranges::any_of(defaults, restricts);
}

Rightset Access::revoked_from_owner(uint64_t object) const {
  const auto found = std::ranges::find(owners, object, &Owner::object);
  return found == owners.end() ? 0 : found->revoked;
}

bool Access::is_member(uint64_t member, uint64_t group) const {
  std::vector<uint64_t> reached{member};
  for (size_t i = 0; i < reached.size(); ++i) {
    if (reached[i] == group) return true;
    const Role* const role = find(reached[i]);
    if (role == nullptr) continue;
    for (const Membership& one : role->member_of)
      if (std::ranges::count(reached, one.role) == 0) reached.push_back(one.role);
  }
  return false;
}

uint64_t Access::owner_of(uint64_t object) const {
  const auto found = std::ranges::find(owners, object, &Owner::object);
  return found == owners.end() ? everybody : found->role;
}

std::vector<Right> each_right(Rightset rights) {
  std::vector<Right> all;
  for (Rightset one = 1; one <= static_cast<Rightset>(Right::execute); one <<= 1)
    if ((rights & one) != 0) all.push_back(static_cast<Right>(one));
  return all;
}

std::string_view to_string(Right right) {
  constexpr std::array by_bit{"SELECT",  "INSERT", "UPDATE", "DELETE",  "TRUNCATE",  "REFERENCES",
                              "TRIGGER", "CREATE", "USAGE",  "CONNECT", "TEMPORARY", "EXECUTE"};
  return by_bit.at(static_cast<size_t>(std::countr_zero(static_cast<Rightset>(right))));
}

std::string_view to_string(DefaultsOn kind) {
  return std::array{"", "TABLES", "SEQUENCES", "FUNCTIONS", "SCHEMAS"}.at(static_cast<size_t>(kind));
}

Error access_error(SqlState state, std::string message, std::string hint) {
  return Error{Code::refused, std::move(message), std::move(hint)}.with(state);
}

}  // namespace ddb::sql
