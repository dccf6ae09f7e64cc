#include "sql/row/spill_file.hpp"

#include <unistd.h>

#include <cerrno>

#include "sql/row/nameless_file.hpp"
#include "sql/row/temporary_files.hpp"

namespace ddb::sql {

namespace {

/// Calls pread() or pwrite() until all bytes have gone through.
template <class Transfer, class Buffer>
Result<void> transfer_all(Transfer transfer, int file, Buffer& bytes, uint64_t offset) {
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t size = transfer(file, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (size == 0) errno = EIO;
    if (size > 0) done += static_cast<size_t>(size);
    else if (errno != EINTR) return nameless_file_error();
  }
  return {};
}

}  // namespace

SpillFile::~SpillFile() {
  if (file_ >= 0) close_aside(file_, static_cast<int64_t>(written_));
}

/// Whether the tail may grow to `bytes`. If not, the file is open.
Result<bool> SpillFile::stays_in_memory(size_t bytes) {
  if (bytes <= buffer_bytes) return true;
  if (file_ >= 0) return false;
  if (bytes <= memory_bytes_ && memory_.try_resize(bytes)) return true;
  const auto opened = open_nameless();
  if (!opened) return memory_.try_resize(bytes) ? Result<bool>{true} : std::unexpected(opened.error());
  file_ = *opened;
  return false;
}

Result<SpillFile::Extent> SpillFile::append(BytesView block) {
  const Extent extent{written_ + tail_.size(), block.size()};
  const auto stays = stays_in_memory(tail_.size() + block.size());
  if (!stays) return std::unexpected(stays.error());
  if (*stays) {
    tail_ += block;
    return extent;
  }
  auto written = transfer_all(::pwrite, file_, tail_, written_);
  if (written) written = transfer_all(::pwrite, file_, block, extent.offset);
  if (!written) return std::unexpected(written.error());
  written_ = extent.offset + extent.size;
  tail_.clear();
  if (memory_.bytes() > 0) tail_.shrink_to_fit();
  memory_.resize(0);
  return extent;
}

Result<void> SpillFile::read(Extent extent, Bytes& block) const {
  if (extent.offset >= written_) {
    block.assign(tail_, extent.offset - written_, extent.size);
    return {};
  }
  block.resize(extent.size);
  return transfer_all(::pread, file_, block, extent.offset);
}

}  // namespace ddb::sql
