#include "sql/catalog/joint_commit.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace ddb::sql {

Result<void> JointCommit::add(std::shared_ptr<Catalog> database, Draft::EditAccess edit) {
  auto draft = database->draft(database->schema());
  const auto place = std::ranges::find_if(parts_, [&](const Part& part) { return part.database->number() < database->number(); });
  Part added{database.get(), draft.get(), std::move(database), std::move(draft)};
  return parts_.insert(place, std::move(added))->draft->edit_access(std::move(edit));
}

std::vector<std::string> JointCommit::names() const {
  std::vector<std::string> all;
  for (const Part& part : parts_) all.push_back(part.draft->ticket().name());
  return all;
}

Result<void> JointCommit::commit_from(size_t index, const std::vector<env::Write>& markers, const Rows& rows, bool placed) {
  DDB_ASSERT(rows || parts_.size() == 1);
  if (index == parts_.size()) return rows(markers);
  const CommitRows rest = [&](env::Write marker) {
    std::vector<env::Write> all = markers;
    all.push_back(std::move(marker));
    return commit_from(index + 1, all, rows, placed);
  };
  const Part& part = parts_[index];
  return part.database->commit(*part.draft, rows ? rest : CommitRows{}, placed && !part.owned);
}

Result<void> JointCommit::follow() {
  Result<void> all;
  for (const Part& part : parts_)
    if (auto done = part.database->follow(*part.draft); !done) all = std::move(done);
  return all;
}

void JointCommit::discard() {
  for (const Part& part : parts_)
    if (part.owned) part.database->discard(*part.draft, false);
}

}  // namespace ddb::sql
