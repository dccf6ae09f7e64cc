#include "move/fence.hpp"

#include <fmt/format.h>

namespace ddb::move {

Fence::Fence(const Job& job) {
  retry(job.timeout, job.note, [&] {
    Connection ddb{job.ddb};
    name_ = read_state(ddb).name;
  });
}

void Fence::admit(const State& state) {
  if (!name_.empty() && state.name != name_) stop_outdated(name_);
  name_ = state.name;
}

void begin_fenced(Connection& ddb, const State& state) {
  const std::string phase =
      ddb.value(fmt::format("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT phase FROM ddb_move.state WHERE name = {} FOR SHARE",
                            quote_text(state.name)));
  if (phase != name_of(state.phase)) stop_outdated(state.name);
}

void run_fenced(Connection& ddb, const State& state, const std::string& sql) {
  begin_fenced(ddb, state);
  ddb.run(sql + "; COMMIT");
}

void stop_outdated(const std::string& name) {
  stop(Code::refused, "another command has ended or taken over move " + name, "run this one again if you mean the present move");
}

}  // namespace ddb::move
