// Keeps databases other than the main one open while clients of this gateway use them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "gateway/open_database.hpp"
#include "sql/catalog/databases.hpp"

namespace ddb::gateway {

/// Belongs to one loop and its thread. All calls in a fiber.
class OtherDatabases {
 public:
  struct Room {
    client::ClusterClient& cluster;
    client::Fibers& fibers;
    env::Kv& kv;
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
  /// As sql::Databases. drop() waits a little for clients that have just gone.
  Result<void> create(const std::string& name) { return databases_.create(name); }
  Result<void> drop(const std::string& name);
  Result<std::vector<sql::NamedDatabase>> list() { return databases_.list(); }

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
  };
  void close_unused(Duration for_so_long);
  void hand_over(const Held& held);

  Room room_;
  sql::Databases databases_;
  std::map<uint64_t, Held> open_;  // by number
};

}  // namespace ddb::gateway
