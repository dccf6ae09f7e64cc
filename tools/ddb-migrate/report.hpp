// The rows of a command that only looks, at one database or at many.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "cli/tool.hpp"

namespace ddb::migration {

/// For many databases there is one header, and each row and note begins with the database. The context must outlive it.
class Report {
 public:
  Report(cli::Context& context, bool of_many) : context_{context}, of_many_{of_many} {}

  bool is_of_many() const { return of_many_; }
  void columns(std::vector<std::string> names) {
    if (of_many_) names.insert(names.begin(), "database");
    if (!std::exchange(has_header_, true)) context_.out().columns(std::move(names));
  }
  void row(const std::string& database, const auto&... values) {
    if (of_many_) context_.out().row(database, values...);
    else context_.out().row(values...);
  }
  void note(const std::string& database, const std::string& text) { context_.note(of_many_ ? database + ": " + text : text); }

 private:
  cli::Context& context_;
  const bool of_many_;
  bool has_header_ = false;
};

}  // namespace ddb::migration
