// Finds the ids in log entries that are not applied yet, for an oracle that asks which ids are in use (N5).
#include "base/overloaded.hpp"
#include "codec/archive.hpp"
#include "range/data_command.hpp"
#include "range/data_machine.hpp"

namespace ddb::range {

replica::UnappliedIds DataMachine::coming(BytesView command) const {
  replica::UnappliedIds out;
  const auto decoded = codec::decode<DataCommand>(command);
  if (!decoded) return out;
  const auto note = [&](const auto& writes) {
    for (const auto& write : writes) out.keys.emplace_back(write.key);
  };
  std::visit(Overloaded{[&](const CommitCommand& commit) { note(commit.writes); },
                        [&](const PrepareCommand& prepare) { note(prepare.writes); },
                        [&](const SplitCommand& split) { out.range = split.right.id; }, [](const auto&) {}},
             decoded->body);
  return out;
}

}  // namespace ddb::range
