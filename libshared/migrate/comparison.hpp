// Decides whether statements fail more often or run slower on a migration's new schema than on the old one.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "env/clock.hpp"
#include "sql/catalog/schema_use.hpp"

namespace ddb::migrate {

/// Clearly, and for a while. No clock of its own.
class Comparison {
 public:
  static constexpr uint64_t statements_min = 20;  // in the window; fewer say nothing
  static constexpr double errors_more = 0.01;     // of all statements: so many more than on the old schema, and twice as many
  static constexpr uint64_t latency_more_us = 10'000;  // so much longer, for one statement in a hundred, and four times as long

  /// `patience`: how long it has to be worse, whenever the last quarter of that is looked at.
  explicit Comparison(Duration patience) : patience_{patience} {}

  /// What all gateways have told by now. Says what is worse, once it has been for long enough.
  std::optional<std::string> look(const std::map<std::string, sql::SchemaUse>& use, Instant now);

 private:
  struct Sight {
    Instant at;
    sql::SchemaUse use;  // of all gateways
  };
  const Duration patience_;
  std::deque<Sight> seen_;  // of the window, oldest first
  std::map<std::string, sql::SchemaUse> latest_;
  sql::SchemaUse total_;
  std::optional<Instant> worse_since_;
};

}  // namespace ddb::migrate
