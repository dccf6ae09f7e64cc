// See translate/shown_expression.hpp.
#pragma once

#include "pg/translate/shown_expression.hpp"
