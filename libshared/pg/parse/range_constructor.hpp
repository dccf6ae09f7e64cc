// Reads the call by which a stored index makes a range.
#pragma once

#include <string>

namespace ddb::pg {

/// range_of('tsrange', a, b, '[)') is tsrange(a, b, '[)'). Any other expression stays.
void show_constructor(std::string& expression);

}  // namespace ddb::pg
