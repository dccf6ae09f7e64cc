// The recent statements of a gateway, summed up by database.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/field_list.hpp"
#include "net/loop.hpp"

namespace ddb::gateway {

/// Sums over statements that have ended, or such sums for each second. On the wire: append fields only.
struct StatementLoad {
  double statements = 0;
  double rows = 0;  // returned or changed
  double errors = 0;
  double seconds = 0;  // that they took

  void add(const StatementLoad& more, double weight = 1) {
    fields().apply([&](auto... sum) { ((this->*sum += more.*sum * weight), ...); });
  }
  static constexpr FieldList<&StatementLoad::statements, &StatementLoad::rows, &StatementLoad::errors, &StatementLoad::seconds>
  fields() {
    return {};
  }
};

struct DatabaseLoad {
  std::string database{};  // as its clients have named it
  StatementLoad rate{};

  static constexpr auto fields() { return FieldList<&DatabaseLoad::database, &DatabaseLoad::rate>{}; }
};

/// Used on its loop's thread.
class DatabaseLoads {
 public:
  explicit DatabaseLoads(net::Loop& loop) : timer_{loop} {}

  /// The sum that the database's statements are added to. The caller may keep it.
  std::shared_ptr<StatementLoad> sum_of(const std::string& database);
  /// Over the last 30 to 60 seconds, without idle databases.
  std::vector<DatabaseLoad> rates() const;

 private:
  struct Periods {
    std::shared_ptr<StatementLoad> current = std::make_shared<StatementLoad>();
    StatementLoad previous{};
  };

  void begin_period();

  net::Timer timer_;
  std::map<std::string, Periods> by_name_;
  Instant previous_began_{}, current_began_{};
};

}  // namespace ddb::gateway
