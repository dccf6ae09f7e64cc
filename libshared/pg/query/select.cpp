#include "pg/query/select.hpp"

#include <set>

#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

bool keeps_star(std::span<const Target> targets, std::span<const std::string> names) {
  for (size_t i = 0; i < targets.front().star_size; ++i)
    if (i >= targets.size() || targets[i].value.sql != targets[i].column || targets[i].name != names[i]) return false;
  return !targets.front().star.empty();
}

}  // namespace

std::string target_list(const std::vector<Target>& targets, const std::vector<std::string>& names) {
  std::string out;
  for (size_t i = 0; i < targets.size(); ++i) {
    if (keeps_star(std::span{targets}.subspan(i), std::span{names}.subspan(i))) {
      append(out, targets[i].star);
      i += targets[i].star_size - 1;
      continue;
    }
    const Value& value = targets[i].value;
    append(out, value.sql);
    const std::string name = names[i].empty() ? "" : sql_name(names[i]);
    const bool has_name = value.form == Form::column && value.sql.ends_with("." + name) && !targets[i].keeps_name;
    if (!name.empty() && !has_name) (out += " AS ") += name;
  }
  return out.empty() ? "NULL" : out;
}

bool Select::is_open() const { return std::ranges::any_of(targets, &Target::is_open); }

std::vector<std::string> Select::names() const {
  std::vector<std::string> out;
  std::set<std::string> taken{"true", "false"};  // SQLite renames columns that are called so
  for (const Target& target : targets) {
    std::string name = shape == Shape::values ? fmt::format("column{}", out.size() + 1) : target.name;
    while (!taken.insert(sql::to_lower(name)).second) name += fmt::format("_{}", out.size() + 1);
    out.push_back(std::move(name));
  }
  return out;
}

std::string Select::text(bool inner) const {
  if (shape != Shape::plain) return fmt::format("{}{}{}{}", with, body, order, limit);
  std::vector<std::string> called = inner ? names() : std::vector<std::string>{};
  for (size_t i = 0; !inner && i < targets.size(); ++i) called.push_back(targets[i].name == "?column?" ? "" : targets[i].name);
  return fmt::format("{}SELECT {}{}{}{}{}", with, distinct ? "DISTINCT " : "", target_list(targets, called), body, order, limit);
}

}  // namespace ddb::pg::queries
