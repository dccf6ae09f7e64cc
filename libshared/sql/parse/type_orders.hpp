// Collations of keys that a higher layer implements: the orders of PostgreSQL's types (pg/type/type_order.hpp).
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "codec/key.hpp"

namespace ddb::sql {

/// Returns nullptr for a name that it does not know.
using TypeOrderFactory = std::unique_ptr<const codec::TextOrder> (*)(std::string_view name);

/// For the whole process. A program that writes or looks up rows calls it before it opens a schema.
void use_type_orders(TypeOrderFactory factory);
/// The result lives as long as the process; nullptr: there is no such order. Any thread.
const codec::TextOrder* find_type_order(const std::string& name);

}  // namespace ddb::sql
