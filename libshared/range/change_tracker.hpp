// Tracks the newest version of a replica, so that feeds can pass over it (J38, J39).
#pragma once

#include <memory>

#include "range/data_command.hpp"
#include "replica/data_record.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class ChangeTracker {
 public:
  /// The replica has got rows by other means than its log.
  void loaded(replica::MachineHost& host) { of_loaded_ = host.version_bound(); }
  void applied(const CommandBody& command, replica::MachineHost& host);
  /// As Machine::change_since().
  proto::RangeChange change_since(Timestamp since, const replica::DataRecord& record) const;

 private:
  Timestamp of_applied_;
  std::shared_ptr<const Timestamp> of_loaded_;  // an upper bound; null: unknown
};

}  // namespace ddb::range
