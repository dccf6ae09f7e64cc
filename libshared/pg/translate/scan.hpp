// Its name is pg/parse/scan.hpp.
#pragma once

#include "pg/parse/scan.hpp"
