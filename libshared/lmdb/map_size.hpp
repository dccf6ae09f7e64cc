// Chooses the size of a store's memory map by its disk, and by the address space: some kernels for arm64 give a process 512 GB.
#pragma once

#include <cstdint>
#include <string>

namespace ddb::lmdb {

/// `wanted` bytes, halved until the process has room for the store's two maps and as much again. Never halved below 64 MB, or below twice
/// the size of `file`, which need not exist.
/// From 1 TiB on, `wanted` is first doubled until it is twice the size of the file system.
uint64_t fitting_map_bytes(const std::string& file, uint64_t wanted);
/// The same for a file system of `disk_bytes`.
uint64_t fitting_map_bytes(const std::string& file, uint64_t wanted, uint64_t disk_bytes);

}  // namespace ddb::lmdb
