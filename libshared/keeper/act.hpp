// Carries out a decision of upkeep, by the same steps as the commands of ddb-split.
#pragma once

#include "keeper/gather.hpp"
#include "keeper/survey.hpp"

namespace ddb::keeper {

/// U15: conflict, if the range is not of the epoch any more that the decision was thought out for.
Result<void> act(Cluster& cluster, Survey& survey, const policy::Decision& decision, const std::vector<Bytes>& cuts);

}  // namespace ddb::keeper
