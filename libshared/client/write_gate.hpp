// A check that all commits and loads of a KvClient pass before they are sent.
#pragma once

#include <memory>
#include <span>

#include "env/kv.hpp"

namespace ddb::client {

class WriteGate {
 public:
  /// The writer holds it until its commit has ended. It may be null, and may outlive the gate.
  using Ticket = std::shared_ptr<void>;

  virtual ~WriteGate() = default;
  /// May suspend the caller. Keys are as ranges store them; `spilled` has the commit's other writes, or is null.
  virtual Result<Ticket> admit(std::span<const env::Write> writes, const env::SpilledWrites* spilled) = 0;
};

}  // namespace ddb::client
