// Gives the fragments of a query the role, settings and clock of its PostgreSQL session (FR3).
#pragma once

#include <memory>

#include "pg/catalog/environment.hpp"
#include "sql/fragment/fragment.hpp"

namespace ddb::gateway {
class RestoredContext;
}

namespace ddb::pg {

/// At the client's gateway. Borrows the environment.
class FragmentContext final : public sql::FragmentContext {
 public:
  explicit FragmentContext(const Environment& environment) : environment_{environment} {}

  std::optional<bool> is_portable(std::string_view function) const override;
  Bytes save() const override;
  const sql::report::KernelLibrary& kernels() const override;

 private:
  const Environment& environment_;
};

/// At a worker. Its session gets only the portable functions.
std::unique_ptr<gateway::RestoredContext> make_restored_context();

}  // namespace ddb::pg
