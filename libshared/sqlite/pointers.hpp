// Pointers that a program has bound with sqlite3_bind_pointer(). A session takes only values, so a statement gets a number in place of
// each, and calls a function that gives the pointer for it.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "sql/parse/answer.hpp"

namespace ddb::sqlite {

/// Of one statement.
class BoundPointers {
 public:
  /// Once for each session's connection.
  static void add_function(sqlite3* inner);

  /// `position` counts from 0. SQLite requires that `type` lasts.
  void bind(size_t position, const char* type) { bound_[position] = {type, nullptr}; }
  /// Before a run, for each parameter: the program may have bound something else since.
  void take(size_t position, sqlite3_value* value);
  bool any() const;

  /// The statement with the function's calls. The numbers are valid while it exists, and only in this thread: the program may free a
  /// pointer after the run, so a transaction that has used one cannot be repeated.
  class Run {
   public:
    Run(const BoundPointers& pointers, std::string_view sql, std::span<const sql::Parameter> arguments);
    ~Run();
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;

    std::string sql;
    std::vector<sql::Parameter> arguments;

   private:
    std::vector<int64_t> numbers_;
  };

 private:
  struct Pointer {
    const char* type = nullptr;
    void* address = nullptr;  // nullptr: the parameter has another value now
  };
  static std::map<int64_t, Pointer>& running();

  std::map<size_t, Pointer> bound_;
};

}  // namespace ddb::sqlite
