#include "move/settings.hpp"

#include <fmt/format.h>

#include "move/roles.hpp"

namespace ddb::move {

namespace {

/// By name, because pg_settings translates its categories. Settings with a dot are added to these.
constexpr const char* settings_with_meaning =
    "array_nulls,backslash_quote,bytea_output,check_function_bodies,client_encoding,client_min_messages,DateStyle,"
    "default_text_search_config,default_transaction_deferrable,default_transaction_isolation,default_transaction_read_only,"
    "extra_float_digits,idle_in_transaction_session_timeout,idle_session_timeout,IntervalStyle,lc_monetary,lc_numeric,lc_time,"
    "lock_timeout,password_encryption,quote_all_identifiers,row_security,search_path,session_replication_role,"
    "standard_conforming_strings,statement_timeout,TimeZone,timezone_abbreviations,transaction_timeout,transform_null_equals";

/// `server` has the value of a session without settings of its own; NULL if those of this one hide it. ddb's defaults are PostgreSQL's,
/// but for the three settings that are always taken. Only the configuration files show settings that no module has declared.
/// A database's DateStyle may leave the order of day and month to the server.
constexpr const char* settings_query = R"(
  RESET ALL; SET client_encoding = 'UTF8'; SET standard_conforming_strings = on; SET search_path = pg_catalog;
  WITH file AS (SELECT name, setting FROM {1} WHERE applied),
  stored AS (
    SELECT rolname, setdatabase, name, coalesce(CASE WHEN name = 'DateStyle' AND rolname IS NULL THEN
      (SELECT reset_val FROM pg_settings WHERE name = 'DateStyle' AND source = 'database') END, value) AS value
    FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole, pg_options_to_table(setconfig) setting (name, value)
    WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))),
  server AS (
    SELECT name, boot_val, CASE
      WHEN name = 'client_encoding' THEN replace(getdatabaseencoding(), 'UTF8', boot_val)
      WHEN source = 'client' OR name IN (SELECT name FROM stored WHERE rolname = session_user)
        THEN (SELECT max(f.setting) FROM file f WHERE lower(f.name) = lower(s.name))
      ELSE reset_val END AS value
    FROM pg_settings s WHERE name = ANY (string_to_array('{0}', ',')) OR name ~ '[.]' AND context = 'user'
    UNION ALL SELECT name, '', setting FROM file WHERE name ~ '[.]' AND name NOT IN (SELECT name FROM pg_settings)),
  setting AS (
    SELECT NULL AS rolname, 0 AS setdatabase, name, value FROM server
    WHERE name NOT IN (SELECT name FROM stored WHERE rolname IS NULL) AND (name, value) IS DISTINCT FROM ('timezone_abbreviations', 'Default')
      AND (value IS DISTINCT FROM boot_val OR name IN ('default_text_search_config', 'default_transaction_isolation', 'TimeZone'))
    UNION ALL TABLE stored)
  SELECT rolname, setdatabase = 0 AND rolname IS NOT NULL, name,
    CASE WHEN name = 'search_path' AND value NOT IN ('', '""') THEN regexp_replace(value, '(?<!")[$]user', '"$user"') ELSE
      quote_literal(CASE WHEN name = 'search_path' THEN left(value, 0) ELSE value END) END,
    name IN ('lc_monetary', 'lc_numeric', 'lc_time') AND value !~ '^(C|POSIX|en_US)([.]|$)'
  FROM setting ORDER BY rolname NULLS FIRST, setdatabase, name)";

std::string object_of(const Setting& setting) {
  return fmt::format("setting {}{}{}", setting.name, setting.role.empty() ? "" : " of role ", setting.role);
}

}  // namespace

std::vector<Setting> read_settings(const Job& job, std::vector<Finding>& findings) {
  Connection postgres{job.postgres};
  const bool sees_files = !refusal_of([&] { postgres.run("SELECT FROM pg_catalog.pg_file_settings"); });
  if (!sees_files)
    findings.push_back(
        {"differs", "custom settings", "in postgresql.conf are hidden from this role", "set them by ALTER DATABASE"});
  std::vector<Setting> settings{{.name = "ddb.strict", .value = "on"}};
  for (const auto& row : postgres.query(
           fmt::format(settings_query, settings_with_meaning,
                       sees_files ? "pg_file_settings" : "(VALUES ('', '', false)) hidden (name, setting, applied)"))) {
    Setting setting{row[0], row[1] == "t", row[2], row[3]};
    if (row[4] == "t")
      findings.push_back({"differs", object_of(setting), fmt::format("is {}, and ddb formats as in the locale C", setting.value),
                          "format such values in the application"});
    if (setting.value.empty())
      findings.push_back({"differs", object_of(setting), "of the server is hidden by that of this role or connection",
                          "set it in ddb by ALTER DATABASE"});
    else settings.push_back(std::move(setting));
  }
  return settings;
}

std::vector<Step> setting_steps(const std::vector<Setting>& settings, Connection& ddb) {
  const std::set<std::string> present = present_roles(ddb);
  const std::string database = "DATABASE " + quote_name(ddb.value("SELECT current_database()"));
  std::vector<Step> steps;
  for (const auto& [role, in_all_databases, name, value] : settings) {
    const std::string whose = role.empty() ? database
                              : in_all_databases && !present.contains(role)
                                  ? "ROLE " + quote_name(role)
                                  : fmt::format("ROLE {} IN {}", quote_name(role), database);
    steps.push_back({Stage::settings, fmt::format("ALTER {} SET {} = {}", whose, quote_name(name), value)});
  }
  return steps;
}

void try_settings(const std::vector<Setting>& settings, Connection& ddb, std::vector<Finding>& findings) {
  const std::string database = quote_name(ddb.value("SELECT current_database()"));
  for (const Setting& setting : settings) {
    if (setting.name == "role") continue;  // only copy creates roles
    ddb.run("BEGIN");
    const auto error = refusal_of(
        [&] { ddb.run(fmt::format("ALTER DATABASE {} SET {} = {}", database, quote_name(setting.name), setting.value)); });
    ddb.run("ROLLBACK");
    if (error)
      findings.push_back(
          {"differs", object_of(setting), "does not move: " + error->message, "see whether the application needs it"});
  }
}

}  // namespace ddb::move
