// Refuses requests that make no sense, before they cost anything.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/result.hpp"
#include "proto/range.hpp"

namespace ddb::replica {

/// Errors: usage, too_long. `commit_bytes_max`: of the keys and values of one commit.
Result<void> check_request(const proto::RangeRequestBody& body, size_t commit_bytes_max);

// Of proto::program_level.
constexpr uint32_t level_of_long_keys = 1;
constexpr uint32_t level_of_long_bounds = 3;
constexpr uint32_t level_of_tentatives = 5;
constexpr uint32_t level_of_groups = 6;

/// What the programs of all replicas have to know to apply it.
uint32_t level_wanted(const proto::RangeRequestBody& body);
/// And to keep the range: of it itself, whatever its rows are.
uint32_t level_wanted(const env::KeySpan& span);

/// The highest timestamp in it: all of them must have come from the oracle.
Timestamp highest_timestamp(const proto::RangeRequestBody& body);

/// What a request that passed check_request was routed by. Refers to it.
BytesView first_key(const proto::RangeRequestBody& body);

}  // namespace ddb::replica
