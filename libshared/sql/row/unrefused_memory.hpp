// Exempts calls of SQLite that cannot report a failure from the memory budget.
#pragma once

namespace ddb::sql {

/// While one exists, count_sqlite_memory() refuses no allocation of this thread. Reading a column may copy its value, which would
/// silently come out empty. Its scope must neither nest nor suspend the fiber.
class UnrefusedMemory {
 public:
  UnrefusedMemory() { is_on_ = true; }
  ~UnrefusedMemory() { is_on_ = false; }
  UnrefusedMemory(const UnrefusedMemory&) = delete;
  UnrefusedMemory& operator=(const UnrefusedMemory&) = delete;

  static bool is_on() { return is_on_; }

 private:
  static inline thread_local bool is_on_ = false;
};

}  // namespace ddb::sql
