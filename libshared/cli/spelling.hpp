// Finds the name that a misspelt word was meant to be.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ddb::cli {

/// Returns the element of `names` that differs from `name` by a letter or two, ignoring case.
/// The result is empty if none is that near, or if two are equally near.
std::string nearest(std::string_view name, const std::vector<std::string>& names);

}  // namespace ddb::cli
