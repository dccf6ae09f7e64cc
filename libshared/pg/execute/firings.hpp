// Triggers that are programs. No program runs while SQLite changes rows, so the trigger that SQLite has notes the row, and the program runs
// when the statement is over, in its transaction:
//
//   CREATE TRIGGER "t on item, insert" AFTER INSERT ON item WHEN pg_fires('t on item, insert') BEGIN
//     SELECT pg_fire('new', NEW.id, NEW.name); SELECT pg_fire('run', 't on item, insert');
//   END
//
// One that runs BEFORE keeps the row from being changed, by RAISE(IGNORE): what the program returns is written then.
//
// One that runs FOR EACH STATEMENT notes itself once. Of the table that a statement names it runs in any case, so the backend sees to it
// there; this is for tables that other triggers change, and foreign keys.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "codec/value.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

/// A row for which a trigger is to run; one of the two may be missing, and for a whole statement both are.
struct Firing {
  std::string trigger;  // as the schema calls it
  bool each_row = true;
  std::vector<codec::Value> old_row = {};
  std::vector<codec::Value> new_row = {};
};

/// FOR EACH STATEMENT, by the names that the schema has for them, in their order.
struct StatementTriggers {
  std::vector<std::string> before;
  std::vector<std::string> after;
};

/// Of one session. Not thread-safe.
class Firings {
 public:
  /// Adds pg_fires() and pg_fire(). It must outlive the connection.
  Result<void> add_to(sqlite3* db);
  /// Called when a trigger is noted, whose program runs outside of SQL.
  std::function<void()> on_fire = [] {};
  void begin(sql::TriggerPass pass);

  bool any() const { return !noted_.empty(); }
  /// In the order in which they are to run: those of whole statements last.
  std::vector<Firing> take();
  /// While it is in here, the trigger does not fire: its program has seen the row.
  std::set<std::string> passed;

  /// The same of several, which are run by the backend.
  class Pass {
   public:
    Pass(Firings& all, const StatementTriggers& triggers) : all_{all}, triggers_{triggers} {
      each([&](const auto& one) { all_.passed.insert(one); });
    }
    ~Pass() {
      each([&](const auto& one) { all_.passed.erase(one); });
    }
    Pass(const Pass&) = delete;
    Pass& operator=(const Pass&) = delete;

   private:
    void each(const auto& act) const {
      for (const auto* const some : {&triggers_.before, &triggers_.after})
        for (const std::string& one : *some) act(one);
    }

    Firings& all_;
    const StatementTriggers& triggers_;
  };

 private:
  struct Functions;

  std::vector<Firing> noted_;
  std::set<std::string> once_;  // of them, those of whole statements
  Firing next_;
  size_t bytes_ = 0;
  bool looks_ = false;
};

}  // namespace ddb::pg
