#include "sqlite/row_file.hpp"

#include <unistd.h>

#include <cerrno>

#include "codec/row.hpp"
#include "sql/row/nameless_file.hpp"

namespace ddb::sqlite {

namespace {

/// Calls pread() or pwrite() until all bytes have gone through.
template <class Transfer>
Result<void> transfer_all(Transfer transfer, int file, Bytes& bytes, uint64_t offset) {
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t size = transfer(file, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return sql::nameless_file_error();
    done += static_cast<size_t>(size);
  }
  return {};
}

}  // namespace

Result<std::shared_ptr<RowFile>> RowFile::create() {
  const auto file = sql::open_nameless();
  if (!file) return std::unexpected(file.error());
  return std::make_shared<RowFile>(*file);
}

RowFile::~RowFile() { ::close(file_); }

Result<void> RowFile::append(std::span<const codec::Value> values) {
  std::vector<codec::ValueView> cells;
  cells.reserve(values.size());
  for (const codec::Value& value : values) cells.push_back(codec::to_view(value));
  Bytes block = codec::encode_row(0, cells);
  if (auto written = transfer_all(::pwrite, file_, block, bounds_.back()); !written) return written;
  bounds_.push_back(bounds_.back() + block.size());
  return {};
}

Result<void> RowFile::read(size_t block, std::vector<codec::Value>& values) const {
  values.clear();
  Bytes bytes(bounds_[block + 1] - bounds_[block], '\0');
  if (auto read = transfer_all(::pread, file_, bytes, bounds_[block]); !read) return read;
  codec::RowReader cells;
  if (auto opened = cells.open(bytes); !opened) return opened;
  for (uint32_t i = 0; i < cells.cells(); ++i) {
    codec::ValueView cell;
    if (!cells.read(i, cell)) return codec::damaged_cells();
    values.push_back(codec::to_owned(cell));
  }
  return {};
}

}  // namespace ddb::sqlite
