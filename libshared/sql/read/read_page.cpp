#include "sql/read/read_page.hpp"

#include <functional>
#include <utility>

namespace ddb::sql {

namespace {

constexpr size_t lookups_max = 2048;  // a full memory starts anew, or has shown that it does not pay
constexpr size_t lookups_bytes_max = 8u << 20;
constexpr size_t rows_max_of_one = 64;
constexpr size_t bytes_max_of_one = 32u << 10;

}  // namespace

size_t ReadPage::bytes() const {
  size_t bytes = 0;
  for (const auto& row : read) bytes += row.key.size() + row.value.size();
  for (const auto& value : row_values) bytes += value ? value->size() : 0;
  return bytes;
}

const std::shared_ptr<ReadPage>& ReadPage::none() {
  static const auto page = std::make_shared<ReadPage>();
  return page;
}

ReadPage::Decoded& ReadPage::decode(size_t row) {
  if (decoded.row == row) return decoded;
  decoded.row = row;
  decoded.open = false;
  decoded.key_values.clear();
  return decoded;
}

void ReadPage::clear() {
  read.clear();
  row_keys.clear();
  row_values.clear();
  cached.reset();
  picks.clear();
  some_columns = false;
  is_batch = false;
  decoded.row = SIZE_MAX;
}

size_t Lookups::Hash::operator()(const KeyView& key) const {
  return std::hash<BytesView>{}(key.arguments) ^ std::hash<const ReadPlan*>{}(key.plan);
}

const Lookups::Found* Lookups::find(const ReadPlan& plan, BytesView arguments, uint64_t generation) {
  if (generation_ != generation || found_.empty()) return nullptr;
  const auto at = found_.find(KeyView{&plan, arguments});
  if (at == found_.end()) return nullptr;
  ++repeated_;
  return &at->second;
}

void Lookups::keep(const ReadPlan& plan, Bytes arguments, Found found, uint64_t generation) {
  const size_t bytes = found.page->size() > rows_max_of_one ? bytes_max_of_one : found.page->bytes();
  const bool full = found_.size() == lookups_max || bytes_ > lookups_bytes_max;
  if (full) pays_ = repeated_ > found_.size() / 8;
  if (full || generation_ != generation) start_anew();
  generation_ = generation;
  if (bytes < bytes_max_of_one) {
    bytes_ += bytes;
    found_.insert_or_assign({&plan, std::move(arguments)}, std::move(found));
  } else {
    found_.erase({&plan, std::move(arguments)});  // it has grown
  }
}

void Lookups::start_anew() {
  found_.clear();
  bytes_ = 0;
  repeated_ = 0;
}

void Lookups::forget() {
  start_anew();
  pays_ = true;
}

}  // namespace ddb::sql
