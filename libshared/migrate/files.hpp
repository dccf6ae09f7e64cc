// An application's migration files: their names, order, and up and down sections.
//
//   0012-name.sql                      `-- migrate:up` and `-- migrate:down` part it (dbmate; also `-- +goose Up`, `-- +migrate Up`)
//   NAME.up.sql, NAME.down.sql         golang-migrate
//   NAME/migration.sql                 Prisma
//   NAME.sql beside meta/_journal.json Drizzle: the journal has the order
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace ddb::migrate {

/// In a file; line and column (bytes) from 1.
struct Place {
  std::string file;
  size_t line = 1;
  size_t column = 1;
  bool operator==(const Place&) const = default;
};
std::string to_string(const Place& place);  // FILE:LINE:COLUMN

/// A file's text, UTF-8, or the part of it that begins on `line`.
struct Script {
  std::string file;
  std::string text;
  size_t line = 1;
  bool operator==(const Script&) const = default;
};

struct Migration {
  std::string name;      // 0012-name
  std::string checksum;  // of all its text, hexadecimal; line ends do not count
  Script up;
  std::optional<Script> down;
  bool operator==(const Migration&) const = default;
};

/// Whether a directory's file, by its path in there, is one of those above.
bool is_migration_file(std::string_view path);

/// `files`: what a directory has of those, or any by themselves. In order of their names, numbers in them as numbers, or in that
/// of a journal. Errors: bad_data, with the file's name.
Result<std::vector<Migration>> migrations_of(std::vector<Script> files);

/// Whether a migration of the first name comes before one of the second.
bool comes_before(std::string_view a, std::string_view b);

}  // namespace ddb::migrate
