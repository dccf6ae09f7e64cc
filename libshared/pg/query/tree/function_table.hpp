// The built-in functions and operators, one line for each. signatures.hpp reads them.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace ddb::pg::queries {

enum class Role : uint8_t { scalar, aggregate, window, rows };

/// Lines of the table, and what all of them are.
struct TablePart {
  Role role;
  std::span<const std::string_view> lines;
};
std::span<const TablePart> function_table();
/// Of SQLite's own functions and operators, which count where none of PostgreSQL's fits (TY3).
std::span<const TablePart> sqlite_function_table();
/// Of functions that only the binder names: for syntax such as subscripts, and for calls with rules of their own.
std::span<const TablePart> implied_function_table();
/// The lines of operator_functions.cpp.
std::span<const std::string_view> operator_function_table();

}  // namespace ddb::pg::queries
