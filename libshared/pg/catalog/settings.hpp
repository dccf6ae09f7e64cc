// A session's run-time parameters: those that clients set or ask for, most of which change nothing here.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/kv.hpp"
#include "pg/type/encoding.hpp"
#include "pg/type/error.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/leniency.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/batch_mode.hpp"

namespace ddb::pg {

constexpr std::string_view server_version = "15.0 (ddb)";

/// The settings in a client's `options`, as PGOPTIONS has them: "-c name=value --name=value", a backslash before what is meant as it is.
/// 42601: something else.
SqlResult<std::vector<std::pair<std::string, std::string>>> command_line(std::string_view options);

class Settings {
  struct State;

 public:
  Settings();

  /// Names compare without case. 42704: there is none of this name (but any with a dot may be made); 22023: it cannot have that
  /// value; 55P02: it cannot be changed.
  SqlResult<void> set(std::string_view name, std::string_view value, bool local = false);
  /// As set(), of what a client asks for when it connects: RESET returns to it.
  SqlResult<void> begin_with(std::string_view name, std::string_view value);
  /// 42704.
  SqlResult<void> reset(std::string_view name);
  /// `kept`: the name of one that stays as it is, in lower case.
  void reset_all(std::string_view kept = {});
  /// For the server's own use: of any parameter that there is, as if it had begun so.
  void initialize(std::string_view name, std::string value);
  /// Takes a value from all() of another session, without checking it.
  void restore(std::string_view name, std::string value);
  /// Ends the SET clause of a function: returns to `value`, unless the function has run SET without LOCAL.
  void end_local(std::string_view name, std::string_view value);
  /// nullopt: there is none.
  std::optional<std::string> get(std::string_view name) const;
  /// What RESET returns to; nullopt: there is none of this name.
  std::optional<std::string> initial(std::string_view name) const;
  bool is_on(std::string_view name) const { return get(name) == "on"; }

  /// The settings that every statement asks for, parsed.
  struct Parsed {
    Encoding encoding;
    Zone zone;
    env::Isolation isolation = env::Isolation::read_committed;
    bool read_only = false;  // transaction_read_only
    bool standard_strings = true;
    bool inlines_tables = true;  // ddb.inline_functions
    sql::Strictness strictness{false};
    sql::BatchMode batches = sql::BatchMode::automatic;
    // Milliseconds; zero: none.
    int64_t statement_timeout = 0;
    int64_t lock_timeout = 0;
    int64_t idle_timeout = 0;  // in a transaction
  };
  const Parsed& parsed() const { return parsed_version_ == version_ ? parsed_ : parse(); }
  /// Nullopt: as long as it takes.
  std::optional<Duration> lock_timeout() const;
  /// The generator of random(), once setseed() has started it. No rollback undoes that.
  std::optional<std::pair<uint64_t, uint64_t>>& random_state() { return random_state_; }
  /// "off" and its like.
  static bool is_off(std::string_view value);

  /// Changes whenever a value may have.
  uint64_t version() const { return version_; }

  /// ddb.strict.
  sql::Strictness strictness() const { return parsed().strictness; }
  /// client_encoding.
  const Encoding& encoding() const { return parsed().encoding; }
  /// TimeZone.
  const Zone& zone() const { return parsed().zone; }
  /// transaction_isolation.
  env::Isolation isolation() const { return parsed().isolation; }

  struct Shown {
    std::string name;
    std::string value;
  };
  std::vector<Shown> all() const;  // by name
  /// Those that the client is told about unasked: at its start, and whenever take_changes() has them.
  std::vector<Shown> reported() const;
  std::vector<Shown> take_changes();

  /// SET is undone by ROLLBACK, also to a savepoint; SET LOCAL by the end of the transaction in any case. A setting that the transaction was
  /// the first to name stays, without a value.
  bool begin();  // false: a transaction has begun before, and goes on
  /// All values at some point.
  using Mark = std::shared_ptr<const State>;
  Mark mark() const { return state_; }
  /// RELEASE. As in PostgreSQL, transaction_read_only gets the value that it had at the savepoint.
  void release(const Mark& savepoint);
  void undo_to(const Mark& mark);
  void end(bool committed);

 private:
  using Values = std::map<std::string, std::string, std::less<>>;  // by name in lower case
  struct State {
    Values changed;       // those that differ from their initial value, so a copy is cheap
    Values before_local;  // what the end of the transaction returns to, after SET LOCAL
  };

  // `key` is a name in lower case. nullopt: there is no such parameter.
  std::optional<std::string_view> value_of(std::string_view key) const;
  std::optional<std::string_view> initial_of(std::string_view key) const;
  void assign(std::string_view key, std::string value);

  /// Outside a transaction: what the next one begins with is what the defaults say.
  void follow_defaults();
  /// Before any value changes: most transactions change none.
  void touch();
  void return_to(const State& state);
  const Parsed& parse() const;

  std::shared_ptr<State> state_ = std::make_shared<State>();  // copied before it changes, if a transaction may return to it
  Values initial_;  // where they are not those of setting_table.hpp; it has all custom parameters
  std::optional<std::pair<uint64_t, uint64_t>> random_state_;
  mutable Parsed parsed_;
  mutable std::optional<uint64_t> parsed_version_;
  mutable std::string zone_name_;  // of parsed_.zone
  uint64_t version_ = 0;
  bool touched_ = false;                                  // since take_changes()
  std::shared_ptr<const State> at_begin_;                 // of the open transaction; nullptr: none is
  std::map<std::string, std::string, std::less<>> told_;  // reported ones, as the client knows them
};

}  // namespace ddb::pg
