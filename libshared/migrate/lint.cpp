#include "migrate/lint.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "sql/schema/foreign_key.hpp"

namespace ddb::migrate {

namespace {

/// One migration's warnings, as they are found.
class Linter {
 public:
  Linter(const sql::Schema& before, const Difference& difference, bool has_down)
      : before_{before}, difference_{difference}, has_down_{has_down} {}

  std::vector<Warning> lint() {
    for (const Remark& remark : difference_.remarks)
      add(remark.place, remark.kind == Remark::Kind::hidden ? "if-not-exists" : "no-down", remark.text);
    for (const TableChange& table : difference_.tables) look_at(table);
    for (const Change& change : difference_.changes) look_at(change);
    look_at_keys();
    std::ranges::stable_sort(warnings_, {}, [](const Warning& warning) {
      return std::tuple{warning.place.file, warning.place.line, warning.place.column};
    });
    return std::move(warnings_);
  }

 private:
  void add(const Place& place, std::string rule, std::string text) {
    warnings_.push_back({place, std::move(rule), std::move(text)});
  }

  Place place_of(uint64_t table, Object object, std::string_view name) const {
    for (const Change& change : difference_.changes)
      if (change.table == table && change.object == object && change.name == name) return change.place;
    for (const Change& change : difference_.changes)
      if (change.table == table) return change.place;
    return {};
  }

  void look_at(const TableChange& change) {
    const sql::Table &was = before_.tables.at(change.table), &is = difference_.after.tables.at(change.table);
    for (const uint32_t id : change.untold) {
      const sql::Column& column = *was.column(id);
      const std::string name = is.name + "." + column.name;
      const std::string seen = column.default_sql.empty() ? "NULL" : column.default_sql;
      const bool impossible = std::ranges::find(change.impossible, id) != change.impossible.end();
      add(place_of(change.table, Object::column, name), "no-down",
          impossible
              ? fmt::format("old clients cannot be served: {} is NOT NULL without a DEFAULT, and no part down says what they see",
                            name)
              : fmt::format("old clients see {} as {} in rows of new ones: a part down can say more", name, seen));
    }
    for (const uint32_t id : change.lacking) {
      const std::string name = is.name + "." + is.column(id)->name;
      add(place_of(change.table, Object::column, name), "not-null",
          fmt::format("{} is NOT NULL, and rows that are there have no value for it: give it a DEFAULT, or UPDATE it", name));
    }
    look_for_copy(change, is);
  }

  /// One warning for a table, whatever is copied for.
  void look_for_copy(const TableChange& table, const sql::Table& is) {
    if (table.work != Work::copy) return;
    const auto dearest = std::ranges::find_if(
        difference_.changes, [&](const Change& change) { return change.table == table.table && change.work == Work::copy; });
    add(dearest->place, "copy",
        fmt::format("every row of {} is written once more, and takes its space twice until the end: {}{}{}", is.name,
                    dearest->name, dearest->detail.empty() ? "" : " ", dearest->detail));
  }

  void look_at(const Change& change) {
    if (change.object == Object::table && change.action == Action::drop && !has_down_)
      add(change.place, "no-down", fmt::format("table {} goes, and no part down brings it back", change.name));
    const auto table = before_.tables.find(change.table);
    if (table == before_.tables.end() || !difference_.after.tables.contains(change.table)) return;
    if (change.work == Work::entries && !change.unique_key.empty())
      add(change.place, "unique",
          fmt::format("rows of {} that are there may be alike in {}: look before", table->second.name, change.unique_key));
    const bool filled =
        std::ranges::any_of(difference_.changes, [&](const Change& other) { return other.name == change.name && other.fills; });
    if (change.object == Object::column && change.detail == "NOT NULL" && !filled)
      add(change.place, "not-null",
          fmt::format("rows with NULL in {} do not fit: have the file say what they become, or look before", change.name));
  }

  /// Who looks for the children of a row that goes reads all of their table.
  void look_at_keys() {
    std::set<std::string> had;
    const auto name_of_key = [](const sql::ForeignKey& key) {
      std::string name = fmt::format("{}", key.child->id);
      for (const size_t column : key.child_columns) name += fmt::format(" {}", key.child->columns[column].id);
      return name + " " + sql::to_lower(key.parent_name);
    };
    for (const auto& key : sql::foreign_keys(before_)) had.insert(name_of_key(key));
    for (const auto& key : sql::foreign_keys(difference_.after)) {
      if (had.contains(name_of_key(key)) || key.child_columns.empty() || is_indexed(key)) continue;
      std::string columns;
      for (const size_t column : key.child_columns) columns += (columns.empty() ? "" : ", ") + key.child->columns[column].name;
      const std::string name = key.child->name + "." + key.child->columns[key.child_columns.front()].name;
      add(place_of(key.child->id, Object::column, name), "foreign-key-index",
          fmt::format("no index of {} begins with ({}): each DELETE from {} reads the whole table", key.child->name, columns,
                      key.parent_name));
    }
  }

  static bool is_indexed(const sql::ForeignKey& key) {
    std::set<uint32_t> wanted;
    for (const size_t column : key.child_columns) wanted.insert(key.child->columns[column].id);
    const auto begins = [&](const std::vector<sql::KeyColumn>& columns) {
      return columns.size() >= wanted.size() &&
             std::ranges::all_of(columns.begin(), columns.begin() + static_cast<ptrdiff_t>(wanted.size()),
                                 [&](const auto& column) { return wanted.contains(column.column); });
    };
    return begins(key.child->primary_key) || std::ranges::any_of(key.child->indexes, [&](const sql::Index& index) {
             return index.where.empty() && begins(index.columns);
           });
  }

  const sql::Schema& before_;
  const Difference& difference_;
  const bool has_down_;
  std::vector<Warning> warnings_;
};

}  // namespace

std::vector<Warning> warnings(const sql::Schema& before, const Difference& difference, bool has_down) {
  return Linter{before, difference, has_down}.lint();
}

}  // namespace ddb::migrate
