#include "lmdb/map_size.hpp"

#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

namespace ddb::lmdb {

namespace {

bool has_address_space(uint64_t bytes) {
  void* const reserved = ::mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  return reserved != MAP_FAILED && ::munmap(reserved, bytes) == 0;
}

}  // namespace

uint64_t fitting_map_bytes(const std::string& file, uint64_t wanted) {
  std::error_code unknown;
  const auto disk = std::filesystem::space(std::filesystem::path{file}.parent_path(), unknown);
  return fitting_map_bytes(file, wanted, unknown ? 0 : disk.capacity);
}

uint64_t fitting_map_bytes(const std::string& file, uint64_t wanted, uint64_t disk_bytes) {
  constexpr uint64_t follows_from = uint64_t{1} << 40;
  constexpr uint64_t follows_to = uint64_t{1} << 47;  // some network file systems claim exabytes
  while (wanted >= follows_from && wanted < follows_to && wanted / 2 < disk_bytes) wanted *= 2;
  struct stat about{};
  const uint64_t stored = ::stat(file.c_str(), &about) == 0 ? static_cast<uint64_t>(about.st_size) : 0;
  const uint64_t least = std::max(uint64_t{64} << 20, 2 * stored);
  while (wanted / 2 >= least && !has_address_space(4 * wanted)) wanted /= 2;
  return wanted;
}

}  // namespace ddb::lmdb
