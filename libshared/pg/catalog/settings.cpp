#include "pg/catalog/settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <unordered_map>
#include <utility>

#include "base/text.hpp"
#include "pg/catalog/setting_table.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/search.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

struct Known {
  std::string_view name;
  std::string_view value;
  enum { silent, told, fixed, told_fixed } kind = silent;
};

constexpr std::array known_settings{
    Known{"application_name", "", Known::told},
    Known{"client_encoding", "UTF8", Known::told},
    Known{"DateStyle", "ISO, MDY", Known::told},
    Known{"default_transaction_read_only", "off", Known::told},
    Known{"in_hot_standby", "off", Known::told_fixed},
    Known{"integer_datetimes", "on", Known::told_fixed},
    Known{"IntervalStyle", "postgres", Known::told},
    Known{"is_superuser", "on", Known::told_fixed},
    Known{"server_encoding", "UTF8", Known::told_fixed},
    Known{"server_version", server_version, Known::told_fixed},
    Known{"session_authorization", "ddb", Known::told},
    Known{"standard_conforming_strings", "on", Known::told},
    Known{"TimeZone", "Etc/UTC", Known::told},
    Known{"ddb.client_address", "", Known::fixed},
    Known{"ddb.client_port", "", Known::fixed},
    Known{"ddb.server_address", "", Known::fixed},
    Known{"ddb.server_port", "", Known::fixed},
    Known{"server_version_num", "150000", Known::fixed},
    Known{"max_identifier_length", "63", Known::fixed},
    Known{"max_index_keys", "32", Known::fixed},
    Known{"max_prepared_transactions", "0", Known::fixed},
    Known{"lc_collate", "C.UTF-8", Known::fixed},
    Known{"lc_ctype", "C.UTF-8", Known::fixed},
    Known{"data_checksums", "on", Known::fixed},
    Known{"block_size", "8192", Known::fixed},
    Known{"ddb.as_of_system_time", "off"},
    Known{"ddb.batches", "auto"},
    Known{"ddb.inline_functions", "on"},
    Known{"ddb.migration", ""},
    Known{"ddb.seen", "0"},
    Known{"ddb.strict", "off"},
    Known{"backslash_quote", "safe_encoding"},
    Known{"bytea_output", "hex"},
    Known{"check_function_bodies", "on"},
    Known{"client_min_messages", "notice"},
    Known{"default_table_access_method", "heap"},
    Known{"default_tablespace", ""},
    Known{"default_text_search_config", "pg_catalog.english"},
    Known{"default_transaction_deferrable", "off"},
    Known{"default_transaction_isolation", "serializable"},
    Known{"enable_seqscan", "on"},
    Known{"escape_string_warning", "on"},
    Known{"extra_float_digits", "1"},
    Known{"idle_in_transaction_session_timeout", "0"},
    Known{"jit", "off"},
    Known{"lc_messages", "C.UTF-8"},
    Known{"lc_monetary", "C.UTF-8"},
    Known{"lc_numeric", "C.UTF-8"},
    Known{"lc_time", "C.UTF-8"},
    Known{"lock_timeout", "0"},
    Known{"maintenance_work_mem", "64MB"},
    Known{"pg_trgm.similarity_threshold", "0.3"},
    Known{"pg_trgm.strict_word_similarity_threshold", "0.5"},
    Known{"pg_trgm.word_similarity_threshold", "0.6"},
    Known{"quote_all_identifiers", "off"},
    Known{"role", "none"},
    Known{"row_security", "on"},
    Known{"search_path", "\"$user\", public"},
    Known{"session_replication_role", "origin"},
    Known{"statement_timeout", "0"},
    Known{"synchronize_seqscans", "on"},
    Known{"synchronous_commit", "on"},
    Known{"transaction_deferrable", "off"},
    Known{"transaction_isolation", "serializable"},
    Known{"transaction_read_only", "off"},
    Known{"work_mem", "4MB"},
    Known{"xmloption", "content"},
};

std::unexpected<SqlError> unrecognized(std::string_view name) {
  return refuse("42704", "unrecognized configuration parameter \"" + std::string{name} + "\"");
}
std::unexpected<SqlError> bad_value(std::string_view name, std::string_view value, std::string hint = {}) {
  return refuse("22023", "invalid value for parameter \"" + std::string{name} + "\": \"" + std::string{value} + "\"", std::move(hint));
}

struct BuiltInSetting : Known {
  SettingType type = {};
  bool is_ignored = false;

  bool is_told() const { return kind == told || kind == told_fixed; }
};

/// By name in lower case.
const std::map<std::string, BuiltInSetting, std::less<>>& built_in_settings() {
  static const auto all = [] {
    std::map<std::string, BuiltInSetting, std::less<>> out;
    for (const Known& one : known_settings) out.emplace(sql::to_lower(one.name), BuiltInSetting{one});
    for (const Setting& one : described_settings()) {
      const Known ignored{one.name, one.ignored_value.value_or(""), one.context.ends_with("user") ? Known::silent : Known::fixed};
      out.try_emplace(sql::to_lower(one.name), BuiltInSetting{ignored, {}, true}).first->second.type = one.type;
    }
    out.at("ddb.strict").type = out.at("ddb.inline_functions").type = {"bool"};
    for (const char* const name :
         {"pg_trgm.similarity_threshold", "pg_trgm.word_similarity_threshold", "pg_trgm.strict_word_similarity_threshold"})
      out.at(name).type = {"real", "0", "1"};
    return out;
  }();
  return all;
}

const BuiltInSetting* find_built_in_setting(std::string_view key) {
  static const auto by_name = [] {  // each new statement asks for several
    std::unordered_map<std::string_view, const BuiltInSetting*> out;
    for (const auto& [name, setting] : built_in_settings()) out.emplace(name, &setting);
    return out;
  }();
  const auto found = by_name.find(key);
  return found == by_name.end() ? nullptr : found->second;
}

// In the order of the enumerations of Styles.
constexpr std::array<std::string_view, 4> date_outputs{"ISO", "SQL", "Postgres", "German"};
constexpr std::array<std::string_view, 3> date_orders{"MDY", "DMY", "YMD"};
constexpr std::array<std::string_view, 4> interval_outputs{"postgres", "postgres_verbose", "sql_standard", "iso_8601"};

std::optional<uint8_t> place_of_style(std::span<const std::string_view> names, std::string_view word) {
  const auto found = std::ranges::find_if(names, [&](std::string_view name) { return sql::equal_nocase(name, word); });
  return found == names.end() ? std::nullopt : std::optional{static_cast<uint8_t>(found - names.begin())};
}

/// An output and an order of day and month. If one is given alone, the other stays as it is in `current`.
std::optional<std::string> date_style(std::string_view lower, std::string_view current) {
  std::optional<uint8_t> output, order;
  for (std::string_view word : split_at(lower, ",")) {
    word = trimmed(word);
    if (word.starts_with("euro")) word = "dmy";
    if (word == "us" || word.starts_with("noneuro")) word = "mdy";
    if (word.starts_with("postgres")) word = "postgres";
    if (word == "default") current = "ISO, MDY";
    else if (const auto named = place_of_style(date_outputs, word)) output = named;
    else if (const auto first = place_of_style(date_orders, word)) order = first;
    else if (!word.empty()) return std::nullopt;
  }
  const auto before = split_at(current, ", ");
  const bool is_german = output && date_outputs.at(*output) == "German";
  return fmt::format("{}, {}", output ? date_outputs.at(*output) : before.front(), order ? date_orders.at(*order) : is_german ? "DMY" : before.back());
}

/// A number is one of hours east.
std::optional<std::string> zone_setting(std::string_view value) {
  if (sql::equal_nocase(value, "local")) return "Etc/UTC";
  if (const auto hours = number_in<double>(value.substr(value.starts_with('+') ? 1 : 0)))
    return std::abs(*hours) < 168 ? std::optional{Zone::fixed(static_cast<int32_t>(*hours * 3600)).name()} : std::nullopt;
  const auto zone = Zone::find(value);
  return zone ? std::optional{zone->name()} : std::nullopt;
}

/// As SHOW has it. nullopt: the parameter has no such value.
std::optional<std::string> normal(std::string_view key, const SettingType& type, std::string_view value, std::string_view current) {
  std::string lower = sql::to_lower(value);
  if (key.ends_with("transaction_isolation") && (lower == "serializable" || lower == "read committed")) return lower;  // BEGIN asks
  if (key == "client_encoding") {
    const auto encoding = Encoding::named(value);
    return encoding ? std::optional{std::string{encoding->name()}} : std::nullopt;
  }
  if (key == "default_text_search_config") {
    const auto config = search_text(value, oid::regconfig);
    return config ? std::optional{"pg_catalog." + *config} : std::nullopt;
  }
  if (key == "ddb.batches") {
    const auto mode = sql::find_batch_mode(lower);
    return mode ? std::optional{std::string{sql::batch_mode_name(*mode)}} : std::nullopt;
  }
  if (key.ends_with("_min_messages") && lower == "debug") return "debug2";
  if (key == "client_min_messages" && lower == "info") return lower;
  if (key == "timezone") return zone_setting(value);
  return key == "datestyle" ? date_style(lower, current) : type.shown(value);
}

/// Without ddb.strict, the others take any value: nothing fails by it.
bool needs_valid_value(std::string_view key, const SettingType& type) {
  return type.name == "string" || key.contains('.') || key.contains("transaction_") || key == "statement_timeout" ||
         key == "lock_timeout" || key == "intervalstyle" || key == "bytea_output" || key == "session_replication_role" ||
         key == "standard_conforming_strings";
}

/// 0A000 for a value that would change answers in PostgreSQL, and does not here.
SqlResult<void> check_supported(std::string_view key, const BuiltInSetting& setting, std::string_view value,
                                sql::Strictness strictness) {
  static constexpr std::pair<std::string_view, const char*> remedies[]{
      {"array_nulls", "write \"NULL\" in quotes"},
      {"default_with_oids", "add a column for the number"},
      {"idle_session_timeout", "have the client's pool close idle connections"},
      {"timezone_abbreviations", "write the name of the zone"},
      {"transaction_timeout", "set statement_timeout and idle_in_transaction_session_timeout"},
      {"transform_null_equals", "write IS NULL"}};
  const auto refused = [&](const char* remedy) { return refuse("0A000", fmt::format("{} is not supported with the value {}", key, value), remedy); };
  if (sql::equal_nocase(value, setting.value)) return {};
  for (const auto& [name, remedy] : remedies)
    if (name == key) return refused(remedy);
  const std::string_view locale = value.substr(0, value.find('.'));
  const bool is_english = locale.empty() || locale == "C" || locale == "POSIX" || locale == "en_US";
  if (!is_english && key.starts_with("lc_") && key != "lc_messages" && !strictness.allows(sql::Leniency::locale_setting))
    return refused("format such values in the client");
  return {};
}

}  // namespace

Settings::Settings() {
  for (Shown& one : reported()) told_[one.name] = std::move(one.value);
}

std::optional<std::string_view> Settings::initial_of(std::string_view key) const {
  if (const auto found = initial_.find(key); found != initial_.end()) return found->second;
  const BuiltInSetting* const setting = find_built_in_setting(key);
  return setting == nullptr ? std::nullopt : std::optional{setting->value};
}

std::optional<std::string_view> Settings::value_of(std::string_view key) const {
  const auto found = state_->changed.find(key);
  return found == state_->changed.end() ? initial_of(key) : std::string_view{found->second};
}

void Settings::assign(std::string_view key, std::string value) {
  if (initial_of(key) != value) state_->changed.insert_or_assign(std::string{key}, std::move(value));
  else if (const auto found = state_->changed.find(key); found != state_->changed.end()) state_->changed.erase(found);
  touched_ = touched_ || !key.starts_with("transaction_");
}

SqlResult<void> Settings::set(std::string_view name, std::string_view text, bool local) {
  const std::string key = sql::to_lower(name);
  std::string wanted{text};
  if (const BuiltInSetting* const setting = find_built_in_setting(key)) {
    if (setting->kind >= Known::fixed) return refuse("55P02", fmt::format("parameter \"{}\" cannot be changed", setting->name));
    const sql::Strictness strictness{value_of("ddb.strict") == "on"};
    if (auto valid = normal(key, setting->type, text, *value_of(key))) wanted = *std::move(valid);
    else if (needs_valid_value(key, setting->type) || !strictness.allows(sql::Leniency::setting_value))
      return bad_value(setting->name, text);
    if (auto supported = check_supported(key, *setting, wanted, strictness); !supported) return supported;
  } else if (key.contains('.')) {
    initial_.try_emplace(key);
  } else {
    return unrecognized(name);
  }
  touch();
  if (!local) state_->before_local.erase(key);
  else if (at_begin_) state_->before_local.try_emplace(key, *value_of(key));
  if (!local || at_begin_) assign(key, std::move(wanted));
  if (key == "session_authorization") return set("role", "none", local);
  follow_defaults();
  return {};
}

void Settings::end_local(std::string_view name, std::string_view value) {
  if (state_->before_local.contains(sql::to_lower(name))) (void)set(name, value, true);
}

SqlResult<void> Settings::begin_with(std::string_view name, std::string_view text) {
  if (auto done = set(name, text); !done) return done;
  return initialize(name, *get(name)), SqlResult<void>{};
}

std::optional<Duration> Settings::lock_timeout() const {
  const int64_t most = parsed().lock_timeout;
  return most > 0 ? std::optional<Duration>{std::chrono::milliseconds{most}} : std::nullopt;
}

bool Settings::is_off(std::string_view value) {
  const std::string lower = sql::to_lower(value);
  return lower == "off" || lower == "false" || lower == "no" || lower == "0";
}

SqlResult<std::vector<std::pair<std::string, std::string>>> command_line(std::string_view options) {
  std::vector<std::string> words;
  bool inside = false;
  for (size_t i = 0; i < options.size(); ++i) {
    const bool space = options[i] == ' ' || (options[i] >= '\t' && options[i] <= '\r');
    if (!space && !std::exchange(inside, !space)) words.emplace_back();
    inside = !space;
    if (options[i] == '\\' && i + 1 < options.size()) ++i;
    if (!space) words.back() += options[i];
  }
  std::vector<std::pair<std::string, std::string>> out;
  for (size_t i = 0; i < words.size(); ++i) {
    std::string_view word = words[i];
    const bool alone = word == "-c" && i + 1 < words.size();
    if (alone) word = words[++i];
    const size_t equal = word.find('=');
    if (equal == word.npos || (!alone && !word.starts_with("-c") && !word.starts_with("--"))) {
      return refuse("42601", "invalid command-line argument for server process: " + words[i], "options are of the form -c name=value");
    }
    const size_t begin = alone ? 0 : 2;
    std::string name{word.substr(begin, equal - begin)};
    std::ranges::replace(name, '-', '_');
    out.emplace_back(std::move(name), word.substr(equal + 1));
  }
  return out;
}

SqlResult<void> Settings::reset(std::string_view name) {
  const std::string key = sql::to_lower(name);
  if (!initial_of(key)) return set(key, "");
  touch();
  assign(key, std::string{*initial_of(key)});
  state_->before_local.erase(key);
  if (key == "session_authorization") return reset("role");
  follow_defaults();
  return {};
}

void Settings::initialize(std::string_view name, std::string value) {
  touch();
  const std::string key = sql::to_lower(name);
  initial_[key] = value;
  assign(key, std::move(value));
  follow_defaults();
}

void Settings::restore(std::string_view name, std::string value) {
  touch();
  assign(sql::to_lower(name), std::move(value));
}

void Settings::reset_all(std::string_view kept) {
  const auto goes = [&](const auto& one) { return one.first != kept && (kept != "role" || one.first != "session_authorization"); };
  touch();
  touched_ = true;
  std::erase_if(state_->changed, goes);
  std::erase_if(state_->before_local, goes);
  follow_defaults();
}

std::optional<std::string> Settings::get(std::string_view name) const { return std::optional<std::string>{value_of(sql::to_lower(name))}; }

std::optional<std::string> Settings::initial(std::string_view name) const {
  return std::optional<std::string>{initial_of(sql::to_lower(name))};
}

const Settings::Parsed& Settings::parse() const {
  const auto value = [&](std::string_view key) { return *value_of(key); };
  const auto time = [&](std::string_view key) {
    const std::string_view text = value(key);
    return text == "0" ? 0 : static_cast<int64_t>(find_built_in_setting(key)->type.number(text).value_or(0));
  };
  if (value("client_encoding") != parsed_.encoding.name()) parsed_.encoding = Encoding::named(value("client_encoding")).value_or(Encoding{});
  if (value("timezone") != zone_name_) {
    zone_name_ = value("timezone");
    parsed_.zone = Zone::find(zone_name_).value_or(Zone{});
  }
  const std::string_view style = value("datestyle");
  parsed_.zone.set_styles({
      .first = Styles::First{place_of_style(date_orders, style.substr(style.find(' ') + 1)).value_or(0)},
      .dates = Styles::Dates{place_of_style(date_outputs, style.substr(0, style.find(','))).value_or(0)},
      .intervals = Styles::Intervals{place_of_style(interval_outputs, value("intervalstyle")).value_or(0)},
      .escapes_bytes = value("bytea_output") == "escape",
      .float_digits = std::min<int8_t>(number_in<int8_t>(value("extra_float_digits")).value_or(1), 1),
  });
  parsed_.batches = sql::find_batch_mode(value("ddb.batches")).value_or(sql::BatchMode::automatic);
  parsed_.inlines_tables = value("ddb.inline_functions") == "on";
  parsed_.strictness = sql::Strictness{value("ddb.strict") == "on"};
  const std::string_view level = value("transaction_isolation");
  parsed_.isolation = level == "serializable"      ? env::Isolation::serializable
                      : level == "repeatable read" ? env::Isolation::snapshot
                                                   : env::Isolation::read_committed;
  parsed_.read_only = value("transaction_read_only") == "on";
  parsed_.standard_strings = value("standard_conforming_strings") == "on";
  parsed_.statement_timeout = time("statement_timeout");
  parsed_.lock_timeout = time("lock_timeout");
  parsed_.idle_timeout = time("idle_in_transaction_session_timeout");
  parsed_version_ = version_;
  return parsed_;
}

std::vector<Settings::Shown> Settings::all() const {
  std::map<std::string_view, std::string_view> names;
  for (const auto& [key, one] : built_in_settings())
    if (!one.is_ignored) names.emplace(key, one.name);
  for (const auto& [key, value] : initial_) names.emplace(key, key);
  for (const auto& [key, value] : state_->changed) names.emplace(key, key);
  names.erase("role");  // as in PostgreSQL
  std::vector<Shown> out;
  for (const auto& [key, name] : names) out.push_back({std::string{name}, std::string{*value_of(key)}});
  return out;
}

std::vector<Settings::Shown> Settings::reported() const {
  std::vector<Shown> out;
  for (const auto& [key, one] : built_in_settings())
    if (one.is_told()) out.push_back({std::string{one.name}, std::string{*value_of(key)}});
  return out;
}

std::vector<Settings::Shown> Settings::take_changes() {
  std::vector<Shown> out;
  if (!std::exchange(touched_, false)) return out;
  for (Shown& shown : reported()) {
    auto& told = told_[shown.name];
    if (told == shown.value) continue;
    told = shown.value;
    out.push_back(std::move(shown));
  }
  return out;
}

bool Settings::begin() {
  if (at_begin_) return false;
  at_begin_ = state_;
  return true;
}

void Settings::touch() {
  ++version_;
  if (state_.use_count() > 1) state_ = std::make_shared<State>(*state_);
}

void Settings::return_to(const State& state) {
  touch();
  touched_ = true;
  *state_ = state;
}

void Settings::undo_to(const Mark& mark) {
  if (mark != state_) return_to(*mark);
}

void Settings::release(const Mark& savepoint) {
  if (savepoint == state_) return;
  touch();
  constexpr std::string_view key = "transaction_read_only";
  const auto before = savepoint->changed.find(key);
  assign(key, before == savepoint->changed.end() ? std::string{*initial_of(key)} : before->second);
}

void Settings::end(bool committed) {
  const auto at_begin = std::exchange(at_begin_, nullptr);
  if (!at_begin || at_begin == state_) return;
  if (!committed) return_to(*at_begin);
  touch();
  for (const auto& [key, value] : std::exchange(state_->before_local, {})) assign(key, value);
  follow_defaults();
}

void Settings::follow_defaults() {
  if (at_begin_) return;
  for (const std::string_view key : {"default_transaction_isolation", "default_transaction_read_only", "default_transaction_deferrable"})
    assign(key.substr(key.find('_') + 1), std::string{*value_of(key)});
}

}  // namespace ddb::pg
