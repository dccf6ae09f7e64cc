// Tells from the history which keys of the metadata have changed since a revision (O2).
#pragma once

#include "oracle/record.hpp"
#include "proto/oracle.hpp"

namespace ddb::oracle {

/// Returns the first page of the answer, without the cluster's level. A page has whole revisions, and examines a bounded part of
/// the history. Errors: too_old, as env::Meta::changes(); usage: too many spans, or the query ends before it begins.
Result<proto::MetaChangesPage> read_changes(env::State& state, const Record& record, const env::MetaChangesQuery& query);

}  // namespace ddb::oracle
