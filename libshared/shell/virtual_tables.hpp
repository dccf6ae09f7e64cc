// Finds the statements of a dump that belong to skipped virtual tables.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::shell {

/// Hears the statements of a dump, in order.
class VirtualTables {
 public:
  /// `everywhere`: also outside of the schema that a dump writes by hand, which can mean nothing else.
  explicit VirtualTables(bool everywhere = false) : everywhere_{everywhere} {}

  struct LeftOut {
    std::string told;  // what is left out, and why; empty: it is part of what was told before
  };
  /// nullopt: the statement has nothing to do with them.
  std::optional<LeftOut> look_at(std::string_view statement);

  /// The statement makes a table in which one that was left out keeps its data.
  bool keeps_in(std::string_view statement) const;
  /// CREATE VIRTUAL TABLE makes one.
  LeftOut add(std::string_view create);
  /// The one that a trigger or view uses: nobody could write to its table, or read it. Empty: none.
  std::string used_by(std::string_view sql) const;

 private:
  struct Table {
    std::string name;
    std::vector<std::string> keeps;  // tables that its data is in
  };
  const Table* owner(std::string_view table) const;

  const bool everywhere_;
  std::vector<Table> tables_;
};

}  // namespace ddb::shell
