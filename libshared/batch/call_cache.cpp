#include "batch/call_cache.hpp"

namespace ddb::batch {

Result<Cell> CallCache::call(uint32_t function, std::span<const Cell> arguments) {
  if (bytes_ > bytes_max) {
    if (hits_ < results_.size() / 8) bypasses_left_ = 16 * results_.size();
    results_.clear();
    bytes_ = hits_ = 0;
  }
  if (bypasses_left_ > 0) {
    --bypasses_left_;
    return call_hook(function, arguments);
  }

  const auto put = [&](auto number) { key_.append(reinterpret_cast<const char*>(&number), sizeof number); };
  key_.clear();
  put(function);
  for (const Cell& argument : arguments) {
    key_ += static_cast<char>(argument.type);
    key_ += static_cast<char>(argument.scale);
    put(argument.type < Type::text ? argument.number : static_cast<int64_t>(argument.bytes.size()));
    key_ += argument.bytes;
  }
  if (const auto found = results_.find(key_); found != results_.end()) {
    ++hits_;
    return Cell::of(codec::to_view(found->second));
  }
  auto result = call_hook(function, arguments);
  if (!result) return result;
  const auto& entry = *results_.emplace(key_, last_).first;
  bytes_ += sizeof entry + 3 * sizeof(void*) + key_.size() + result->bytes.size();
  return result;
}

Result<Cell> CallCache::call_hook(uint32_t function, std::span<const Cell> arguments) {
  buffers_.resize(arguments.size());
  views_.resize(arguments.size());
  for (size_t i = 0; i < arguments.size(); ++i) views_[i] = arguments[i].view(buffers_[i]);
  auto value = hook_(function, views_);
  if (!value) return std::unexpected(std::move(value).error());
  last_ = *std::move(value);
  return Cell::of(codec::to_view(last_));
}

}  // namespace ddb::batch
