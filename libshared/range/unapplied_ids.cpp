#include "range/unapplied_ids.hpp"

#include <variant>

#include "base/overloaded.hpp"
#include "codec/archive.hpp"
#include "range/data_command.hpp"

namespace ddb::range {

replica::UnappliedIds unapplied_ids(BytesView command) {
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
