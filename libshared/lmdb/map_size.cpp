#include "lmdb/map_size.hpp"

#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>

namespace ddb::lmdb {

namespace {

bool has_address_space(uint64_t bytes) {
  void* const reserved = ::mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  return reserved != MAP_FAILED && ::munmap(reserved, bytes) == 0;
}

}  // namespace

uint64_t fitting_map_bytes(const std::string& file, uint64_t wanted) {
  struct stat about{};
  const uint64_t stored = ::stat(file.c_str(), &about) == 0 ? static_cast<uint64_t>(about.st_size) : 0;
  const uint64_t least = std::max(uint64_t{64} << 20, 2 * stored);
  while (wanted / 2 >= least && !has_address_space(4 * wanted)) wanted /= 2;
  return wanted;
}

}  // namespace ddb::lmdb
