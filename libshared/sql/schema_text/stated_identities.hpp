// The identities that a statement gives to objects as fields, beside the DDL that has only their stored names.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct StatedIdentity {
  std::string stored;       // of a routine: without its arguments
  ObjectIdentity identity;  // without a kind: that stays. An index or a trigger needs no schema

  /// For the object that this CREATE names.
  static StatedIdentity of(std::string_view create, ObjectIdentity identity);
};

/// A later one overrides an earlier one.
using StatedIdentities = std::vector<StatedIdentity>;

/// Triggers and routines can have the stored name of a relation, so each group has its own names.
enum class NameGroup : uint8_t { relations, routines, triggers };

/// Also finds the relations that are named after a stated one. nullopt: the statement says nothing of this name.
std::optional<ObjectIdentity> find_stated(const StatedIdentities& all, NameGroup group, std::string_view stored);
/// The place of "shop.item_id_seq", whose name was generated from that of `owner`. nullopt: it was not.
std::optional<ObjectIdentity> named_after(std::string_view owner, const ObjectPlace& place, std::string_view stored);

}  // namespace ddb::sql
