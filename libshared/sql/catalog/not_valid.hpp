// A foreign key that was added as NOT VALID holds for rows that are written since, and the others were not looked at. It has a mark behind its
// first parenthesis: FOREIGN KEY (/* not valid */ a). A CHECK may have the mark too, but its rows are looked at all the same: one that
// violates it could not be paged into a stage, and so never be changed.
#pragma once

#include <string_view>

namespace ddb::sql {

constexpr std::string_view not_valid_mark = "(/* not valid */ ";

}  // namespace ddb::sql
