// Precompiled for PostgreSQL's dialect.
#include "base.hpp"
#include "pg/catalog/environment.hpp"
#include "pg/define/command.hpp"
#include "pg/type/values.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/session.hpp"
