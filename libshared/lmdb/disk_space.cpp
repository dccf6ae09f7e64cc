#include "lmdb/disk_space.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace ddb::lmdb {

namespace {

constexpr uint64_t worth_giving_bytes = 256 << 10;  // of free pages; LMDB always has a few

uint64_t less_by(uint64_t bytes, uint64_t less) { return bytes - std::min(bytes, less); }

uint64_t size_of_disk(const std::string& directory) {
  std::error_code unknown;
  const uint64_t size = std::filesystem::space(directory, unknown).capacity;
  return unknown ? 0 : size;
}

}  // namespace

std::string reserve_path(const std::string& directory) { return directory + "/reserve"; }

Error explain_short_write(Error error, env::FileSystem& files, const std::string& directory) {
  if (error.code != Code::io) return error;
  const std::string probe = directory + "/probe";
  const auto reserved = files.reserve(probe, write_bytes_max);
  (void)files.remove(probe);
  return !reserved && reserved.error().code == Code::store_full ? reserved.error() : error;
}

DiskSpace::DiskSpace(const Environment& env, env::FileSystem& files, wal::Log& log, std::string directory,
                     const StoreOptions& options)
    : files_{files},
      log_{log},
      directory_{std::move(directory)},
      reserve_max_{options.reserve_bytes},
      reserve_min_{std::min(options.reserve_bytes_min, options.reserve_bytes)},
      pages_{env, directory_ + "/state"} {
  if (const auto file = files_.open_existing(reserve_path(directory_))) reserved_ = (*file)->size().value_or(0);
}

Result<DiskSpace::Report> DiskSpace::maintain(uint64_t unflushed) {
  auto pages = pages_.usage();
  if (!pages) return std::unexpected(pages.error());
  auto disk = files_.free_bytes(directory_);
  if (!disk) return std::unexpected(disk.error());
  const uint64_t reserve = std::clamp(pages->used, reserve_min_, reserve_max_);

  if (*disk < 3 * reserve + unflushed) {
    if (auto trimmed = log_.drop_extra_spares(); !trimmed) return std::unexpected(trimmed.error());
  }
  // Giving back walks all free pages, so a large store gathers more of them first, unless it needs the space.
  const uint64_t worth = std::max(worth_giving_bytes, *disk < 3 * reserve ? 0 : pages->used / 1024);
  // From 90 percent on, people are warned.
  const bool gives_back = *disk < std::max(3 * reserve, size_of_disk(directory_) / 10) && pages->reusable >= worth;
  if (gives_back) {
    if (auto given = pages_.give_back(); !given) return std::unexpected(given.error());
  }
  const auto has_spares = prepare_spares();
  if (!has_spares) return std::unexpected(has_spares.error());
  if (auto restored = restore_reserve(reserve); !restored) return std::unexpected(restored.error());

  if (gives_back) pages = pages_.usage();
  disk = files_.free_bytes(directory_);
  if (!pages || !disk) return std::unexpected(pages ? disk.error() : pages.error());
  const uint64_t all = pages->reusable + std::min(*disk, pages->unbacked) + reserved_;
  const uint64_t free = less_by(all, reserve + unflushed);
  // Some more, once it was low: what leads goes elsewhere each time.
  low_ = free < reserve + (low_ ? reserve / 8 : 0);
  const bool is_exhausted = !*has_spares || all < reserve / 4;
  return Report{.state = is_exhausted ? SpaceState::none
                         : low_       ? SpaceState::low
                                      : SpaceState::ample,
                .room = {.free = free, .above_mark = less_by(free, reserve), .reusable = pages->reusable, .reserve = reserve},
                .used = pages->used,
                .wants_commit = gives_back && pages->newest >= worth_giving_bytes};
}

Result<DiskSpace::Reach> DiskSpace::reach() const {
  const auto pages = pages_.usage();
  if (!pages) return std::unexpected(pages.error());
  const auto disk = files_.free_bytes(directory_);
  if (!disk) return std::unexpected(disk.error());
  return Reach{less_by(pages->reusable, pages->newest) + std::min(*disk + reserved_, pages->unbacked), pages->used,
               std::clamp(pages->used, reserve_min_, reserve_max_)};
}

Result<void> DiskSpace::make_way() {
  release_reserve();
  return pages_.give_back();
}

bool DiskSpace::release_reserve() {
  reserved_ = 0;
  return files_.remove(reserve_path(directory_)).has_value();
}

/// The log comes before the reserve, because space is only freed by its entries. False: they do not fit.
Result<bool> DiskSpace::prepare_spares() {
  auto made = log_.prepare_spares();
  if (!made && made.error().code == Code::store_full && release_reserve()) made = log_.prepare_spares();
  if (!made && made.error().code != Code::store_full) return std::unexpected(made.error());
  return made.has_value();
}

/// A part grows in eighths, so that other stores on the same disk keep the rest.
Result<void> DiskSpace::restore_reserve(uint64_t wanted) {
  if (reserved_ >= wanted) return {};
  const auto disk = files_.free_bytes(directory_);
  if (!disk) return std::unexpected(disk.error());
  const uint64_t step = std::max<uint64_t>(wanted / 8, 1);
  const uint64_t bytes = std::min(wanted, reserved_ + (*disk >= wanted - reserved_ ? *disk : *disk / step * step));
  if (bytes == reserved_) return {};
  auto done = files_.reserve(reserve_path(directory_), bytes);
  if (done) reserved_ = bytes;
  if (done || done.error().code != Code::store_full) return done;
  // The attempt may have taken all that was left.
  const uint64_t had = reserved_;
  release_reserve();
  if (had > 0 && files_.reserve(reserve_path(directory_), had)) reserved_ = had;
  return {};
}

}  // namespace ddb::lmdb
