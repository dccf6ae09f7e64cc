// The portals of one client by name, and the statements about them: DECLARE, FETCH, MOVE and CLOSE.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "pg/execute/executor.hpp"
#include "pg/execute/locking.hpp"
#include "pg/protocol/portal.hpp"
#include "pg/routine/cursors.hpp"

namespace ddb::pg {

struct PortalsUses {
  SessionState& state_;
  SqlConnection& connection_;
  Transaction& transaction_;
  Planner& planner_;
  Executor& executor_;
  Locking& locking_;
  Output& output_;
};

/// The empty name is that of the protocol's unnamed portal. Not thread-safe; calls may suspend the caller.
class Portals : private PortalsUses {
 public:
  explicit Portals(const PortalsUses& uses) : PortalsUses{uses} {}
  /// Before any other call. A cursor that a function has opened becomes a portal when the client names it.
  void use(routines::Cursors& cursors) { cursors_ = &cursors; }

  /// 34000.
  SqlResult<Portal*> find(const std::string& name);
  bool contains(const std::string& name) const { return portals_.contains(name); }
  /// Replaces one of the same name.
  void put(const std::string& name, std::shared_ptr<Statement> statement, std::vector<sql::Parameter> values, Formats formats) {
    auto place = portals_.lower_bound(name);
    if (place != portals_.end() && place->first == name) place = portals_.erase(place);
    portals_.try_emplace(place, name, std::move(statement), std::move(values), std::move(formats));
  }
  void erase(const std::string& name) { portals_.erase(name); }
  /// Erases all but cursors WITH HOLD.
  void end_transaction();
  /// Calls `run`. Meanwhile the portal stays valid though it may be erased, as it is before its statement is repeated after a conflict.
  Tag while_running(const Portal& portal, const auto& run) {
    running_ = &portal;
    Tag tag = run();
    running_ = nullptr, erased_ = {};
    return tag;
  }
  /// Sends up to `most` of the rows that it holds. Returns how many.
  SqlResult<uint64_t> send_held(Portal& portal, uint64_t most);
  /// For pg_cursors.
  std::vector<Cursor> list() const;
  /// As Environment::current_key.
  SqlResult<codec::Value> current_key(const std::string& cursor, const std::string& table, size_t part);
  /// A cursor sees the rows as of its DECLARE, so those that have not started compute theirs before a statement changes any.
  SqlResult<void> hold_before(const Statement& statement);

  /// These may also throw their errors (define/refusals.hpp).
  Tag declare(const Statement& declaration, const DeclareCommand& command, std::span<const sql::Parameter> parameters);
  Tag fetch(const FetchCommand& command, Receiver& rows);
  Tag close(const CloseCommand& command);

 private:
  using All = std::map<std::string, Portal>;
  void erase_where(const std::function<bool(const All::value_type&)>& goes);
  void erase_undone();
  SqlResult<void> start(Portal& portal, PortalRows& rows);
  SqlResult<void> hold_rows(Portal& portal);
  SqlResult<Portal*> adopt(const std::string& name, const routines::OpenCursor& cursor);
  SqlResult<void> start_cursor(Portal& portal);
  std::optional<CursorWindow::Row> next_row(Portal& portal, uint64_t wanted);

  routines::Cursors* cursors_ = nullptr;
  All portals_;
  bool has_had_cursor_ = false;  // by DECLARE or FETCH; one that adopt() makes has started, and cannot be undone
  const Portal* running_ = nullptr;
  All::node_type erased_;  // that one
};

}  // namespace ddb::pg
