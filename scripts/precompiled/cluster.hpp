// Precompiled for the layers that exchange messages.
#include "base.hpp"
#include "codec/archive.hpp"
#include "proto/admin.hpp"
#include "proto/oracle.hpp"
#include "proto/range.hpp"
#include "proto/wire.hpp"
