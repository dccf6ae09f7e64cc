#include "pg/protocol/held_rows.hpp"

#include <unistd.h>

#include <utility>

#include "base/assert.hpp"
#include "sql/row/nameless_file.hpp"

namespace ddb::pg {

Result<void> HeldRows::push(Bytes row) {
  if (in_file_ == 0 && bytes_ + row.size() <= memory_bytes_max) {
    bytes_ += row.size();
    first_.push_back(std::move(row));
    return {};
  }
  if (!file_) {
    const auto opened = sql::open_nameless();
    if (!opened) return std::unexpected(opened.error());
    file_.reset(::fdopen(*opened, "w+b"));
    if (!file_) {
      ::close(*opened);
      return sql::nameless_file_error();
    }
  }
  if (std::exchange(reads_, false) && ::fseeko(file_.get(), written_, SEEK_SET) != 0) return sql::nameless_file_error();
  const auto size = static_cast<uint32_t>(row.size());
  const bool written =
      std::fwrite(&size, sizeof size, 1, file_.get()) == 1 && std::fwrite(row.data(), 1, row.size(), file_.get()) == row.size();
  if (!written) return sql::nameless_file_error();
  written_ += static_cast<off_t>(sizeof size + row.size());
  ++in_file_;
  return {};
}

Result<Bytes> HeldRows::pop() {
  DDB_ASSERT(!empty());
  if (!first_.empty()) {
    Bytes row = std::move(first_.front());
    first_.pop_front();
    bytes_ -= row.size();
    return row;
  }
  if (!std::exchange(reads_, true) && ::fseeko(file_.get(), read_, SEEK_SET) != 0) return sql::nameless_file_error();
  uint32_t size = 0;
  if (std::fread(&size, sizeof size, 1, file_.get()) != 1) return sql::nameless_file_error();
  Bytes row(size, '\0');
  if (std::fread(row.data(), 1, size, file_.get()) != size) return sql::nameless_file_error();
  read_ += static_cast<off_t>(sizeof size + size);
  if (--in_file_ == 0) {
    file_.reset();
    written_ = read_ = 0;
    reads_ = false;
  }
  return row;
}

}  // namespace ddb::pg
