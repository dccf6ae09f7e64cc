#include "sql/write/routines.hpp"

#include <atomic>

namespace ddb::sql {

namespace {
std::atomic<RoutinesFactory> factory_in_use{nullptr};
}

void use_routines(RoutinesFactory factory) { factory_in_use = factory; }

std::unique_ptr<Routines> make_routines(Session& session) {
  const RoutinesFactory factory = factory_in_use;
  return factory == nullptr ? nullptr : factory(session);
}

}  // namespace ddb::sql
