#include "pg/function/fragment_context.hpp"

#include <algorithm>
#include <array>

#include "codec/archive.hpp"
#include "gateway/fragment_server.hpp"
#include "pg/function/call.hpp"
#include "pg/function/kernels.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "sql/parse/function_traits.hpp"

namespace ddb::pg {

namespace {

/// On the wire: append fields only.
struct SavedSession {
  std::string user;
  std::string login;
  std::string database;
  int64_t transaction_microseconds = 0;
  std::vector<env::KeyValue> settings{};
  int64_t statement_microseconds = 0;

  static constexpr auto fields() {
    using T = SavedSession;
    return FieldList<&T::user, &T::login, &T::database, &T::transaction_microseconds, &T::settings, &T::statement_microseconds>{};
  }
};

bool runs_in_fragments(const Function& function) {
  constexpr auto of_saved_session =
      std::to_array<std::string_view>({"current_catalog", "current_database", "current_role", "current_setting", "current_user",
                                       "pg__composite", "pg__enum", "pg_composite", "pg_enum", "raise_error", "session_user"});
  if (function.needs == Needs::session) return std::ranges::count(of_saved_session, function.name) > 0;
  return sql::volatility_of(function.name) == sql::Volatility::stable;
}

class WorkerContext final : public gateway::RestoredContext {
 public:
  void extend(sql::SessionOptions& options) override {
    options.tells_decimals = true;
    options.extend = [this](sqlite3* db) -> Result<void> {
      if (!table_functions_) table_functions_.emplace(db);
      int rc = add_orders_on_demand(db, &environment_) | add_aggregates_and_orders(db);
      for (const Function& one : scalar_functions())
        if (runs_in_fragments(one)) rc |= add_function(db, one, &environment_);
      return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sql::sqlite_error(db));
    };
  }

  Result<void> restore(const sql::QueryFragment& fragment, sql::Session& session) override {
    auto saved = codec::decode<SavedSession>(fragment.context);
    if (!saved) return std::unexpected(saved.error());
    settings_ = {};
    for (env::KeyValue& setting : saved->settings) {
      // Another machine may lack a time zone.
      if (setting.key == "TimeZone" && !settings_.set(setting.key, setting.value))
        return fail(Code::refused, "another gateway lacks the time zone");
      settings_.restore(setting.key, std::move(setting.value));
    }
    environment_.settings = &settings_;
    environment_.schema = environment_.whole_schema = [&session] { return session.present_schema(); };
    environment_.user = std::move(saved->user);
    environment_.login = std::move(saved->login);
    environment_.database = std::move(saved->database);
    environment_.transaction_microseconds = saved->transaction_microseconds;
    environment_.statement_microseconds = saved->statement_microseconds;
    table_functions_->add_for(fragment.sql);
    return {};
  }

 private:
  Settings settings_;
  Environment environment_;
  std::optional<TableFunctions> table_functions_;
};

}  // namespace

std::optional<bool> FragmentContext::is_portable(std::string_view function) const {
  if (function.starts_with(lent_prefix.substr(1))) return false;
  if (function.starts_with(unnest_prefix.substr(1)) || function.starts_with(lateral_prefix.substr(1))) return true;
  const auto all = scalar_functions();
  const auto found = std::ranges::find(all, function, &Function::name);
  return found == all.end() ? std::nullopt : std::optional{runs_in_fragments(*found)};
}

const sql::report::KernelLibrary& FragmentContext::kernels() const { return kernels::library; }

Bytes FragmentContext::save() const {
  SavedSession saved{environment_.user, environment_.login, environment_.database, environment_.transaction_microseconds};
  if (saved.transaction_microseconds == 0) saved.transaction_microseconds = environment_.unix_microseconds();
  for (auto& [name, value] : environment_.settings->all()) saved.settings.push_back({std::move(name), std::move(value)});
  saved.settings.push_back({"role", environment_.settings->get("role").value_or("")});
  saved.statement_microseconds = environment_.statement_microseconds;
  return codec::encode(saved);
}

std::unique_ptr<gateway::RestoredContext> make_restored_context() { return std::make_unique<WorkerContext>(); }

}  // namespace ddb::pg
