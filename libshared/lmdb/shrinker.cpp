#include "lmdb/shrinker.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "lmdb/disk_space.hpp"

namespace ddb::lmdb {

namespace {

constexpr off_t freed_bytes_max = off_t{256} << 20;  // in one step

Error no_room_for_copy(const std::string& directory) {
  return {Code::store_full, "the disk of " + directory + " has no room for a copy of the state", "make space", {}};
}

}  // namespace

void Shrinker::request() {
  const std::lock_guard lock{mutex_};
  if (!status_.is_running) status_ = {.is_running = true};
}

ShrinkStatus Shrinker::status() const {
  const std::lock_guard lock{mutex_};
  return status_;
}

void Shrinker::end(std::optional<Error> failure) {
  copy_.reset();
  owed_bytes_ = 0;
  const std::lock_guard lock{mutex_};
  status_.is_running = false;
  status_.failure = std::move(failure);
}

bool Shrinker::step(const Environment& state, uint64_t reserve) {
  if (!status().is_running) return false;
  if (old_state_) {
    close_old_state();
    return false;
  }
  const auto has_all = extend(state, reserve);
  if (!has_all) end(explain_short_write(has_all.error(), files_, directory_));
  return has_all.value_or(false);
}

Result<bool> Shrinker::extend(const Environment& state, uint64_t reserve) {
  if (!copy_) {
    auto begun = StateCopy::begin(directory_, map_bytes_);
    if (!begun) return std::unexpected(begun.error());
    copy_ = *std::move(begun);
  }
  const size_t steps = 1 + std::exchange(owed_bytes_, 0) / step_bytes_;
  for (size_t i = 0; i < steps; ++i) {
    if (files_.free_bytes(directory_).value_or(0) < reserve) return std::unexpected(no_room_for_copy(directory_));
    const auto has_all = copy_->extend(state, step_bytes_);
    const std::lock_guard lock{mutex_};
    status_.percent = copy_->percent();
    if (has_all.value_or(true)) return has_all;
  }
  return false;
}

Result<void> Shrinker::replace(std::shared_ptr<Environment>& state, const StoreRecord& record) {
  if (const auto sealed = copy_->seal(*state, record); !sealed) {
    end(explain_short_write(sealed.error(), files_, directory_));
    return {};
  }
  const auto replaced = copy_->replace_state(files_);
  auto opened = replaced ? Environment::open(directory_ + "/state", map_bytes_) : std::unexpected(replaced.error());
  if (!opened) {
    const Error error{Code::io, "cannot replace the state by its copy: " + opened.error().message, "start it again", {}};
    end(error);
    return std::unexpected(error);
  }
  copy_.reset();
  old_state_ = std::exchange(state, *std::move(opened));
  return {};
}

/// To free a large file at once takes the file system seconds, for which the log's syncs would wait.
void Shrinker::close_old_state() {
  if (old_state_.use_count() > 1) return;
  int file = -1;
  struct stat status{};
  const bool is_ours = mdb_env_get_fd(old_state_->handle(), &file) == 0 && ::fstat(file, &status) == 0 && status.st_nlink == 0;
  if (is_ours && status.st_size > freed_bytes_max && ::ftruncate(file, status.st_size - freed_bytes_max) == 0) return;
  old_state_.reset();
  end(std::nullopt);
}

/// The copy has to grow faster than the state, even if flushes leave it only one step each.
void Shrinker::follow(const Memtable& flushed) {
  if (!copy_) return;
  owed_bytes_ += flushed.bytes() + flushed.bytes() / 2;
  if (const auto done = copy_->follow(flushed); !done) end(explain_short_write(done.error(), files_, directory_));
}

void Shrinker::follow_pieces(size_t added_bytes, std::span<const Bytes> erased) {
  if (!copy_) return;
  owed_bytes_ += added_bytes + added_bytes / 2;
  if (const auto done = copy_->follow_pieces(erased); !done) end(explain_short_write(done.error(), files_, directory_));
}

void Shrinker::make_way() {
  if (copy_) end(no_room_for_copy(directory_));
  if (old_state_) close_old_state();
}

}  // namespace ddb::lmdb
