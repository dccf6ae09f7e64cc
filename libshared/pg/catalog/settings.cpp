#include "pg/catalog/settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "base/text.hpp"
#include "pg/catalog/setting_table.hpp"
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
    Known{"session_authorization", "ddb", Known::told_fixed},
    Known{"standard_conforming_strings", "on", Known::told},
    Known{"TimeZone", "Etc/UTC", Known::told},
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

struct TimeUnit {
  std::string_view name;
  int64_t milliseconds;
};
constexpr std::array time_units{TimeUnit{"d", 86'400'000}, TimeUnit{"h", 3'600'000}, TimeUnit{"min", 60'000}, TimeUnit{"s", 1000}, TimeUnit{"ms", 1}};

/// "1500", "1.5s", "2 min". nullopt: no time, or longer than 2^31 ms.
std::optional<int64_t> time_of(std::string_view text) {
  double amount = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), amount);
  std::string_view unit = text.substr(static_cast<size_t>(end - text.data()));
  unit.remove_prefix(std::min(unit.find_first_not_of(' '), unit.size()));
  const auto found = std::ranges::find(time_units, unit.empty() ? std::string_view{"ms"} : unit, &TimeUnit::name);
  if (failed != std::errc{} || found == time_units.end() || !(amount >= 0 && amount * static_cast<double>(found->milliseconds) <= INT32_MAX)) return std::nullopt;
  return std::llround(amount * static_cast<double>(found->milliseconds));
}

/// An output and an order of day and month, either of which may be given alone: the order stays then as it is in `current`. Dates are shown as ISO's.
std::optional<std::string> date_style(std::string_view lower, std::string_view current) {
  std::string order{current.substr(current.rfind(' ') + 1)};
  for (size_t at = 0; at < lower.size();) {
    const size_t end = std::min(lower.find(',', at), lower.size());
    const std::string_view word = trimmed(lower.substr(at, end - at));
    if (word == "dmy" || word == "european" || word == "euro") order = "DMY";
    else if (word == "ymd") order = "YMD";
    else if (word == "mdy" || word == "us" || word == "noneuropean" || word == "default") order = "MDY";
    else if (word != "iso") return std::nullopt;
    at = end + 1;
  }
  return "ISO, " + order;
}

/// Those of which a value matters. nullopt: it has no such value.
std::optional<std::string> normal(std::string_view name, std::string_view value, std::string_view current) {
  const std::string lower = sql::to_lower(value);
  const auto is_one_of = [&](std::initializer_list<std::string_view> words) { return std::ranges::count(words, lower) > 0; };
  if (name == "client_encoding") {
    const auto encoding = Encoding::named(value);
    return encoding ? std::optional{std::string{encoding->name()}} : std::nullopt;
  }
  if (name == "timezone") {
    int64_t hours = 0;  // a number is one of hours east
    const auto [end, error] = std::from_chars(value.data() + (value.starts_with('+') ? 1 : 0), value.data() + value.size(), hours);
    const bool number = error == std::errc{} && end == value.data() + value.size() && std::abs(hours) < 24;
    const std::string zone = lower == "local" ? "Etc/UTC" : number ? fmt::format("<{:+03}>{:+03}", hours, -hours) : std::string{value};
    return Zone::find(zone) ? std::optional{zone} : std::nullopt;
  }
  if (name == "transaction_isolation" || name == "default_transaction_isolation") {
    if (is_one_of({"serializable", "repeatable read", "read committed", "read uncommitted"})) return lower;
    return std::nullopt;
  }
  if (name == "default_text_search_config") {
    const auto config = search_text(value, oid::regconfig);
    return config ? std::optional{"pg_catalog." + *config} : std::nullopt;
  }
  if (name == "pg_trgm.similarity_threshold") {
    double share = -1;
    const bool whole = std::from_chars(value.data(), value.data() + value.size(), share).ptr == value.data() + value.size();
    return whole && share >= 0 && share <= 1 ? std::optional{fmt::format("{}", share)} : std::nullopt;
  }
  if (name == "ddb.batches") {
    const auto mode = sql::find_batch_mode(lower);
    return mode ? std::optional{std::string{sql::batch_mode_name(*mode)}} : std::nullopt;
  }
  if (name == "datestyle") return date_style(lower, current);
  if (name == "session_replication_role") return is_one_of({"origin", "replica", "local"}) ? std::optional{lower} : std::nullopt;
  if (name == "bytea_output") return lower == "hex" || lower == "escape" ? std::optional{lower} : std::nullopt;
  if (name == "intervalstyle") return lower == "postgres" || lower == "iso_8601" ? std::optional{lower} : std::nullopt;
  if (name == "statement_timeout" || name == "lock_timeout" || name == "idle_in_transaction_session_timeout" || name == "transaction_timeout") {
    const auto time = time_of(value);
    if (!time) return std::nullopt;
    const auto unit = std::ranges::find_if(time_units, [&](const TimeUnit& one) { return *time % one.milliseconds == 0; });
    return *time == 0 ? "0" : fmt::format("{}{}", *time / unit->milliseconds, unit->name);
  }
  const bool is_switch = name == "ddb.strict" || name == "standard_conforming_strings" || name == "default_transaction_read_only" || name == "transaction_read_only";
  const bool takes_switch = !name.contains('.') && name != "application_name" && (current == "on" || current == "off");
  if (!is_switch && !takes_switch) return std::string{value};
  if (is_one_of({"on", "true", "yes", "1"})) return "on";
  if (Settings::is_off(lower)) return "off";
  return is_switch ? std::nullopt : std::optional{std::string{value}};  // synchronous_commit has more
}

}  // namespace

Settings::Settings() {
  for (const auto& [name, value, kind] : known_settings) {
    const bool told = kind == Known::told || kind == Known::told_fixed;
    const bool fixed = kind == Known::fixed || kind == Known::told_fixed;
    state_->values.try_emplace(sql::to_lower(name), Value{std::string{name}, std::string{value}, std::string{value}, told, fixed});
    if (told) told_[std::string{name}] = value;
  }
}

SqlResult<void> Settings::set(std::string_view name, std::string_view text, bool local) {
  touch();
  const std::string key = sql::to_lower(name);
  auto found = state_->values.find(key);
  if (found == state_->values.end()) {
    const auto idle = ignored_setting(name);
    if (!idle && !name.contains('.')) return unrecognized(name);
    const std::string begun{idle.value_or("")};
    found = state_->values.try_emplace(key, Value{idle ? key : std::string{name}, begun, begun, false, false}).first;
  }
  Value& value = found->second;
  if (value.fixed) return refuse("55P02", "parameter \"" + value.name + "\" cannot be changed");
  auto wanted = normal(key, text, value.value);
  if (!wanted) {
    const std::string lower = sql::to_lower(text);
    const bool is_style = lower.contains("postgres") || lower.contains("sql") || lower.contains("german");
    if (!is_style || (key != "datestyle" && key != "intervalstyle")) return bad_value(value.name, text);
    return refuse("0A000", fmt::format("{} \"{}\" is not supported", value.name, text),
                  fmt::format("use {}; to_char() has other forms", key == "datestyle" ? "ISO" : "postgres or iso_8601"));
  }
  if (key == "transaction_timeout" && *wanted != "0")
    return refuse("0A000", "transaction_timeout is not supported",
                  "set statement_timeout and idle_in_transaction_session_timeout");
  if (key == "default_with_oids" && *wanted != "off") return refuse("0A000", "tables declared WITH OIDS are not supported");
  if (!local) state_->before_local.erase(key);
  else if (at_begin_) state_->before_local.try_emplace(key, value.value);
  if (!local || at_begin_) value.value = *std::move(wanted);
  follow_defaults();
  return {};
}

SqlResult<void> Settings::begin_with(std::string_view name, std::string_view text) {
  if (auto done = set(name, text); !done) return done;
  Value& value = state_->values.find(sql::to_lower(name))->second;
  value.initial = value.value;
  return {};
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
  const bool known = state_->values.contains(key);
  if (!known && ignored_setting(name)) return {};
  if (!known) return unrecognized(name);
  touch();
  Value& value = state_->values.at(key);
  value.value = value.initial;
  state_->before_local.erase(key);
  follow_defaults();
  return {};
}

void Settings::initialize(std::string_view name, std::string value) {
  touch();
  Value& known_value = state_->values.at(sql::to_lower(name));
  known_value.value = known_value.initial = std::move(value);
  follow_defaults();
}

void Settings::restore(std::string_view name, std::string value) {
  touch();
  state_->values[sql::to_lower(name)] = {.name = std::string{name}, .value = std::move(value), .initial = {}};
}

void Settings::reset_all(std::string_view kept) {
  touch();
  for (auto& [key, value] : state_->values)
    if (key != kept) value.value = value.initial;
  std::erase_if(state_->before_local, [&](const auto& one) { return one.first != kept; });
  follow_defaults();
}

std::optional<std::string> Settings::get(std::string_view name) const {
  const auto found = state_->values.find(sql::to_lower(name));
  if (found != state_->values.end()) return found->second.value;
  const auto idle = ignored_setting(name);
  return idle ? std::optional{std::string{*idle}} : std::nullopt;
}

std::optional<std::string> Settings::initial(std::string_view name) const {
  const auto found = state_->values.find(sql::to_lower(name));
  return found == state_->values.end() ? get(name) : std::optional{found->second.initial};
}

const Settings::Parsed& Settings::parse() const {
  const auto value = [&](std::string_view name) -> std::string_view {
    const auto found = state_->values.find(name);
    return found == state_->values.end() ? std::string_view{} : found->second.value;
  };
  const auto time = [&](std::string_view name) { return value(name) == "0" ? 0 : time_of(value(name)).value_or(0); };
  if (value("client_encoding") != parsed_.encoding.name()) parsed_.encoding = Encoding::named(value("client_encoding")).value_or(Encoding{});
  if (value("timezone") != zone_name_) {
    zone_name_ = value("timezone");
    parsed_.zone = Zone::find(zone_name_).value_or(Zone{});
  }
  const std::string_view style = value("datestyle");
  parsed_.zone.set_first(style.ends_with("DMY") ? Zone::First::day : style.ends_with("YMD") ? Zone::First::year : Zone::First::month);
  parsed_.batches = sql::find_batch_mode(value("ddb.batches")).value_or(sql::BatchMode::automatic);
  parsed_.strict = value("ddb.strict") == "on";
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
  std::vector<Shown> out;
  for (const auto& [key, value] : state_->values)
    if (key != "role") out.push_back({value.name, value.value});  // as in PostgreSQL
  return out;
}

std::vector<Settings::Shown> Settings::reported() const {
  std::vector<Shown> out;
  for (const auto& [key, value] : state_->values) {
    if (value.reported) out.push_back({value.name, value.value});
  }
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
  touched_ = true;
  if (state_.use_count() > 1) state_ = std::make_shared<State>(*state_);
}

void Settings::return_to(const State& state) {
  touch();
  for (auto& [key, value] : state_->values) {
    const auto before = state.values.find(key);
    if (before == state.values.end()) value.value = value.initial;
    else value = before->second;
  }
  state_->before_local = state.before_local;
}

void Settings::undo_to(const Mark& mark) {
  if (mark != state_) return_to(*mark);
}

void Settings::release(const Mark& savepoint) {
  if (savepoint == state_) return;
  touch();
  state_->values.at("transaction_read_only") = savepoint->values.at("transaction_read_only");
}

void Settings::end(bool committed) {
  const auto at_begin = std::exchange(at_begin_, nullptr);
  if (!at_begin || at_begin == state_) return;
  if (!committed) return_to(*at_begin);
  touch();
  for (const auto& [key, value] : std::exchange(state_->before_local, {})) state_->values.at(key).value = value;
  follow_defaults();
}

void Settings::follow_defaults() {
  if (at_begin_) return;
  for (const std::string name : {"transaction_isolation", "transaction_read_only", "transaction_deferrable"}) {
    state_->values.at(name).value = state_->values.at("default_" + name).value;
  }
}

}  // namespace ddb::pg
