// Samples a store's rows on its loop, without waiting for the disk (OV6).
#pragma once

#include "env/disk_wait.hpp"
#include "lmdb/engine.hpp"
#include "lmdb/residency.hpp"

namespace ddb::server {

/// As Engine::sample(), but after Sampled::later the visited rows must be discarded. Repeat it once `disk` is not pending.
inline Result<lmdb::Sampled> try_sample(lmdb::Engine& store, env::DiskWait& disk, lmdb::SampleRequest request,
                                        const std::function<void(const lmdb::SampledRow&)>& visit) {
  Result<lmdb::Sampled> sampled;
  const bool is_read = disk.attempt(store.state(), env::Priority::background, [&] {
    lmdb::ResidencyCheck* const check = lmdb::ResidencyCheck::current();
    request.waits = check == nullptr;
    sampled = lmdb::unless_missed([&] { return store.sample(request, visit); });
    if (check != nullptr && sampled == lmdb::Sampled::later) check->count_miss();
  });
  return is_read ? sampled : lmdb::Sampled::later;
}

}  // namespace ddb::server
