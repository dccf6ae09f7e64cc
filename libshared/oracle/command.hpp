// What the oracle's log says: the commands that its machine applies. On disk: append only.
#pragma once

#include <string>
#include <utility>
#include <variant>

#include "base/field_list.hpp"
#include "proto/oracle.hpp"

namespace ddb::oracle {

inline proto::OracleReply error(Code code, std::string message, std::string hint = {}) {
  return Error{code, std::move(message), std::move(hint), {}};
}

/// Timestamps below `mark` may be given out from now on (O1). It is also the log's own notion of time.
struct RaiseMark {
  Timestamp mark;
  static constexpr auto fields() { return FieldList<&RaiseMark::mark>{}; }
};

/// The lease is over, and the keys under it go: it ran out, or was revoked.
struct EndLease {
  LeaseId lease;
  static constexpr auto fields() { return FieldList<&EndLease::lease>{}; }
};

/// History at and below `revision` may be forgotten.
struct Compact {
  Revision revision;
  static constexpr auto fields() { return FieldList<&Compact::revision>{}; }
};

/// Applies the next page of the staged transaction that is committed (O4).
struct ApplyPage {
  static constexpr auto fields() { return FieldList<>{}; }
};

using Command = std::variant<RaiseMark, proto::MetaTxnRequest, proto::LeaseGrantRequest, EndLease, Compact,
                             proto::RegisterStoreRequest, proto::RegisterMemberRequest, proto::AddMemberRequest,
                             proto::RemoveMemberRequest, proto::MetaStageRequest, ApplyPage>;

}  // namespace ddb::oracle
