// The SQL session, and what it is told of the client's settings.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/backend_inside.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/type/defaults.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/as_of.hpp"

namespace ddb::pg {

namespace {

/// Settings that the session keeps, as it begins: SET ddb.NAME is its PRAGMA NAME.
struct Kept {
  std::string_view name;
  std::string_view at_first;
};
constexpr std::string_view setting_prefix = "ddb.";
constexpr std::string_view seen_name = "ddb.seen";
constexpr std::array kept_by_session{Kept{"ddb.as_of_system_time", "off"}, Kept{"ddb.migration", ""}, Kept{seen_name, "0"}};

/// PRAGMA seen's one number.
class Number final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    value = std::get<int64_t>(values.front());
    return {};
  }
  int64_t value = 0;
};

}  // namespace

SqlResult<void> Backend::open_session() {
  if (session_) return {};
  sql::SessionOptions options;
  options.role = role_;
  options.policies = &policies_;
  if (surroundings_.log_ins != nullptr) options.audit = surroundings_.log_ins->audit_of(newcomer_);
  options.table_text = with_typed_defaults;
  options.tells_decimals = true;
  options.temporary_keys = true;
  options.tells_deadlocks = true;
  options.awaits_writers = false;
  options.extend_for = [](sqlite3* db, std::string_view sql) { TableFunctions{db}.add_for(sql); };
  options.extend = [this, begun = std::make_shared<bool>()](sqlite3* db) {
    if (!std::exchange(*begun, true)) {  // the session's own connection is the first
      table_functions_.emplace(db);
      known_views_.reset();
    }
    auto added = add_functions(db, &environment_);
    if (added) added = firings_.add_to(db);
    if (added) added = affected_.add_to(db);
    return added ? add_catalogs(db, &environment_) : added;
  };
  options.triggers_run = [this](sql::TriggerPass pass) {
    firings_.begin(pass);
    affected_.begin(pass);
  };
  auto opened = surroundings_.open_session(std::move(options));
  if (!opened) return std::unexpected(sql::to_sql_error(opened.error()));
  session_ = *std::move(opened);
  session_->identify(surroundings_.process);
  return {};
}

SqlResult<void> Backend::ready_session() {
  if (auto opened = open_session(); !opened) return opened;
  if (auto followed = follow_role(); !followed) return followed;
  if (block_ || implicit_) return mind_changed_settings(), SqlResult<void>{};
  if (auto formed = form_keys(); !formed) return formed;
  if (told_version_ == settings_.version()) return {};
  for (const auto& [name, at_first] : kept_by_session) {
    if (settings_.get(name) == told_.try_emplace(name, at_first).first->second) continue;
    if (auto told = tell_session(name); !told) return told;
  }
  told_version_ = settings_.version();
  return {};
}

SqlResult<void> Backend::tell_session(std::string_view name) {
  const std::string wanted = *settings_.get(name);
  std::string quoted;
  for (const char c : wanted) quoted.append(c == '\'' ? 2 : 1, c);
  auto done = session_->execute(fmt::format("PRAGMA {} = '{}'", name.substr(setting_prefix.size()), quoted));
  if (done) {
    told_[name] = wanted;
    return {};
  }
  done.error().position.reset();
  if (done.error().sqlstate == "HY000") done.error().sqlstate = "22023";
  return std::unexpected(done.error());
}

SqlResult<void> Backend::change_setting(const SetCommand& command) {
  const std::string key = sql::to_lower(command.name);
  const auto before = settings_.get(key);
  if (auto done = command.value ? settings_.set(key, *command.value, command.local) : settings_.reset(key); !done) return done;
  const auto kept = std::ranges::find(kept_by_session, key, &Kept::name);
  if (block_ || implicit_ || kept == kept_by_session.end()) return {};  // an open transaction stays what it is
  auto told = tell_session(kept->name);
  if (!told) (void)settings_.set(key, *before);
  return told;
}

SqlResult<void> Backend::learn_seen() {
  Number seen;
  if (auto done = session_->execute("PRAGMA seen", {}, seen); !done) return std::unexpected(done.error());
  const std::string value = std::to_string(seen.value);
  if (settings_.get(seen_name) == value) return {};
  settings_.initialize(seen_name, value);
  told_[seen_name] = value;
  return {};
}

std::string Backend::begin_of(const TransactionModes& modes) const {
  if (!modes.read_only.value_or(settings_.parsed().read_only)) return "BEGIN";
  const std::string when = *settings_.get("ddb.as_of_system_time");
  return sql::recent_age(when) ? fmt::format("BEGIN AS OF SYSTEM TIME '{}'", when) : "BEGIN";
}

}  // namespace ddb::pg
