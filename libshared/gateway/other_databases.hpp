// Keeps databases other than the main one open while clients of this gateway use them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/memory_budget.hpp"
#include "gateway/open_database.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/row/single_flight.hpp"

namespace ddb::gateway {

/// Open databases count in the memory budget. Those without clients stay for two seconds, within a sixteenth of its limit.
/// Belongs to one loop and its thread. All calls in a fiber.
class OtherDatabases {
 public:
  struct Room {
    client::ClusterClient& cluster;
    client::Fibers& fibers;
    client::KvClient& kv;
    env::Meta& meta;
    std::function<sql::CatalogOptions()> options;
    std::function<void(const Error&)> trouble;
  };
  explicit OtherDatabases(Room room) : room_{std::move(room)}, databases_{room_.meta} {}

  /// Of a client that asks for it by name. nullptr: it works in the main one. Errors: of sql::Databases::find().
  Result<std::shared_ptr<OpenDatabase>> find(const std::string& name, bool& is_new,
                                             sql::UnknownName unknown = sql::UnknownName::alias);
  /// The same, but a name that list() does not have is not_found.
  Result<std::shared_ptr<OpenDatabase>> find_listed(const std::string& name);
  /// nullptr: it is not open here.
  std::shared_ptr<OpenDatabase> find_open(uint64_t number);
  /// Null: it is not open. Does not wait.
  OpenDatabase* if_open(uint64_t number) const {
    const auto found = open_.find(number);
    return found == open_.end() ? nullptr : found->second.database.get();
  }
  /// As sql::Databases. drop() waits a little for clients that have just gone.
  Result<void> create(const std::string& name) { return databases_.create(name); }
  Result<void> drop(const std::string& name);
  Result<std::vector<sql::NamedDatabase>> list() { return databases_.list(); }
  Result<bool> has(const std::string& name) { return databases_.has(name); }

  /// Closes what nobody has used for a while, and lets the stores clear what is dropped. To be called every second or so.
  void look_after();
  void close();

 private:
  struct Held {
    std::shared_ptr<OpenDatabase> database;
    sql::DatabaseMeta* meta;  // the same's
    Instant used;
    Instant handed_over;  // what was dropped
    std::string name;
    Instant named;  // when the name was last found to mean it
    MemoryReservation memory{MemoryUse::cache};

    bool is_used() const { return database.use_count() > 1; }
  };
  Result<std::shared_ptr<OpenDatabase>> open(const sql::NamedDatabase& found);
  void make_room();
  void close(uint64_t number);
  void close_unused(Duration for_so_long);
  void hand_over(uint64_t number);

  Room room_;
  sql::Databases databases_;
  std::map<uint64_t, Held> open_;  // by number
  std::optional<sql::SingleFlight> opening_;
};

}  // namespace ddb::gateway
