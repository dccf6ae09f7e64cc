// Precompiled for the layers that run SQL on a cluster.
#include "client/cluster.hpp"
#include "cluster.hpp"
#include "net/metrics.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/parse/head.hpp"
#include "sql/session.hpp"
