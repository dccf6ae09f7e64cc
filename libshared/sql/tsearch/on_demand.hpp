// Calls of ICU and the stemmer, which the first call loads: few statements need them, and they would slow every start.
#pragma once

#include <dlfcn.h>
#include <unicode/uvernum.h>

#include <string>

#include "sql/tsearch/missing_library.hpp"

namespace ddb::sql {

/// The library stays loaded. Throws a MissingLibrary if it cannot be loaded; the next call tries again. Any thread.
inline void* symbol_of_library(const char* file, const char* name) {
  void* const library = dlopen(file, RTLD_LAZY | RTLD_LOCAL);
  void* const symbol = library != nullptr ? dlsym(library, name) : nullptr;
  if (symbol != nullptr) return symbol;
  const char* const why = dlerror();
  throw MissingLibrary{std::string{"could not load library: "} + (why != nullptr ? why : name) + ": install the package of " +
                       file};
}

}  // namespace ddb::sql

#define DDB_ON_DEMAND(file, function)                                                                                  \
  ([] {                                                                                                                \
    static const auto found = reinterpret_cast<decltype(&(function))>(::ddb::sql::symbol_of_library(file, #function)); \
    return found;                                                                                                      \
  }())

/// A function of the library's C interface: DDB_ICU(u_tolower)(c). scripts/debian/control names their packages.
#define DDB_ICU(function) DDB_ON_DEMAND("libicui18n.so." U_ICU_VERSION_SHORT, function)
#define DDB_STEMMER(function) DDB_ON_DEMAND("libstemmer.so.0d", function)
