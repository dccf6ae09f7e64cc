// Chooses the size of a store's memory map where address space is short: some kernels for arm64 give a process 512 GB.
#pragma once

#include <cstdint>
#include <string>

namespace ddb::lmdb {

/// `wanted` bytes, halved until the process has room for the store's two maps and as much again. Never halved below 64 MB, or below twice
/// the size of `file`, which need not exist.
uint64_t fitting_map_bytes(const std::string& file, uint64_t wanted);

}  // namespace ddb::lmdb
