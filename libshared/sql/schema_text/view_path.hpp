// How a statement reaches relations that its client has not named. A change of a view is translated into one of its table, and a
// ViewPath keeps what the checks of rights need. Paths come beside the SQL, in StatementOptions; the SQL has only their numbers:
//
//   UPDATE v SET a = b      UPDATE t /* through 0 */ SET x = y WHERE <the view's condition>      0: UPDATE (a) and SELECT (b) of v
//
// A statement that a client has written has no paths, so such a mark in it means nothing.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "sql/parse/access.hpp"
#include "sql/parse/head.hpp"

namespace ddb::sql {

struct ViewPath {
  struct Use {
    std::string view;  // its stored name
    Right right = Right::select;
    std::string column = {};  // empty: the whole view

    bool operator==(const Use&) const = default;
  };

  /// From the outermost view inward. The relation is used with the rights of the last one. In FROM, no right on a view is checked.
  std::vector<Use> uses = {};
  bool is_lenient = false;     // the caller's own rights on the relation are enough, too
  bool has_check = false;      // the change has one more result than the client gets, for CHECK OPTION
  bool is_for_target = false;  // it counts nowhere else, because the client may have written the rest of the statement

  bool operator==(const ViewPath&) const = default;
};

/// Those of one statement.
struct ViewPaths {
  std::vector<ViewPath> all = {};

  /// Returns the path's mark, which belongs directly behind the relation's name.
  std::string add(ViewPath path);
  /// `name`: the last token of a relation's name. nullptr: it has no path.
  const ViewPath* behind(const ParsedStatement& s, size_t name) const;
  bool operator==(const ViewPaths&) const = default;
};

/// Returns the path of the relation that a statement changes, also behind EXPLAIN. Both pointers may be nullptr.
const ViewPath* path_of_target(const ParsedStatement& s, const ViewPaths* paths);

}  // namespace ddb::sql
