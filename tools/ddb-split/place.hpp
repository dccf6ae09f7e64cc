// ddb-split place: rules for where a table, an index or rows are kept (Y2, Y3).
#pragma once

#include "session.hpp"

namespace ddb::split {

struct PlaceOptions {
  std::string table;  // or TABLE.INDEX; empty: print all rules
  std::string key;    // SQL literals
  std::string regions;
  std::string readers;
  std::string by;
  std::string survive;
  uint64_t replicas = 0;  // zero: as many as the rule takes
  bool global = false;
  bool cached = false;
  std::string lead;  // of a global rule
  bool drop = false;
  bool dry_run = false;
};

/// Prints what the rule means, and costs, before it is set. `ddb-split auto` moves ranges for it.
/// Errors: usage; not_found: there is no such table, index or rule.
Result<void> place(Session& session, const PlaceOptions& options);

struct PresentOptions {
  uint64_t range = 0;
  std::string who;  // everywhere, gateways, or leader
};

/// E1, for one range, by hand.
Result<void> present(Session& session, const PresentOptions& options);

}  // namespace ddb::split
