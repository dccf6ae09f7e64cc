// What the names in a definition mean.
//
// Objects are known by their stored names, and not by their ids: a dump, a restore and a rebuilt table all give new ids.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/field_list.hpp"

namespace ddb::sql {

/// One thing that a definition uses, with all the places that name it.
struct Reference {
  /// The letters are stored.
  enum class Kind : char {
    object = 'o',  // a relation, a type or a routine
    column = 'c',  // of a relation, or an attribute of a composite type; without a name: whole rows
    label = 'l',   // of an enumeration
    alias =
        'a',  // no use, but the name that a column has to keep because of USING or a list of aliases; its place is its relation's
  };
  Kind kind = Kind::object;
  std::string object = {};           // its present stored name
  std::string part = {};             // the present name of the column or label
  std::string written = {};          // what the source has for name(); empty: a name that only a search path finds
  std::vector<size_t> offsets = {};  // in bytes of the source; none: it is only implied, as the type of a column is
  size_t anchor = 0;                 // a token of the translation that names it too, so that SQLite renames it there; zero: none

  const std::string& name() const { return kind == Kind::object ? object : part; }
  bool operator==(const Reference&) const = default;
  static constexpr auto fields() {
    return FieldList<&Reference::kind, &Reference::object, &Reference::part, &Reference::written, &Reference::offsets,
                     &Reference::anchor>{};
  }
};

/// A statement in PostgreSQL's dialect, and all that it uses.
struct BoundText {
  std::string source = {};
  std::vector<Reference> references = {};

  bool operator==(const BoundText&) const = default;
  static constexpr auto fields() { return FieldList<&BoundText::source, &BoundText::references>{}; }
};

}  // namespace ddb::sql
