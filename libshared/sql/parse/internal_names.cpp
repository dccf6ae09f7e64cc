#include "sql/parse/internal_names.hpp"

#include "sql/parse/hidden_names.hpp"

namespace ddb::sql {

std::string stage_name(std::string_view table) { return std::string{table}.append(internal::stage_suffix); }
std::string command_stage_name(std::string_view table) { return stage_name(stage_name(table)); }

std::string strip_stage_names(std::string_view message) { return without_mark(std::string{message}, internal::stage_suffix); }

}  // namespace ddb::sql
