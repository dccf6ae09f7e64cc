// Checks that a change leaves each name in a policy with the source that it had.
//
// A policy is stored as text and bound anew for each statement. Printing qualifies its names, but some have no qualifier: whole rows,
// and columns of a source that another of the same name hides.
#pragma once

#include <cstddef>
#include <vector>

#include "pg/depend/change_planner.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg::depend {

class PolicyMeanings {
 public:
  /// Of the policies that the plan prints. `before` has the schema without the change. The plan has to outlive this.
  PolicyMeanings(const ChangePlan& plan, const Reading& before);

  /// `after` has the schema with the change and the new texts. Throws a queries::Refusal that names the policy: 0A000, 2BP01.
  void check(const Reading& after) const;

  /// What one ColumnRef means.
  struct Name {
    size_t source = 0;  // numbered by first use; zero: the policy's own row
    bool is_row = false;
    bool is_hidden = false;  // no qualifier would find it
    bool operator==(const Name&) const = default;
  };

 private:
  struct Known {
    const ChangePlan::Step* step = nullptr;
    std::vector<Name> names;
  };

  const ChangePlan& plan_;
  std::vector<Known> known_;
};

}  // namespace ddb::pg::depend
