// SQLite ends a block comment at the first closing mark. PostgreSQL's comments nest, so psql and PostgreSQL's grammar read a comment that
// contains an opening mark, as in img/*.png, to the end of the text.
#pragma once

#include <string>
#include <string_view>

namespace ddb::sql {

/// Returns SQL of SQLite's dialect with a space within each opening mark that stands in a comment. Sealed marks stay as they are.
std::string with_flat_comments(std::string_view sql);

}  // namespace ddb::sql
