// See query/table_functions.hpp.
#pragma once

#include "pg/query/table_functions.hpp"
