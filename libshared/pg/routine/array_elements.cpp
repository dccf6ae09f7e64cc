#include "pg/routine/array_elements.hpp"

#include <utility>

#include "base/assert.hpp"
#include "pg/query/tree/refusal.hpp"

namespace ddb::pg::routines {

namespace {

constexpr size_t array_bytes_max = size_t{1} << 30;

size_t bytes_of_element(const Array::value_type& element) { return sizeof element + (element ? element->size() : 0); }

}  // namespace

const Array* ArrayElements::of(const codec::Value& value) {
  if (std::exchange(has_read_, true)) return elements_.get();
  const auto* const text = std::get_if<std::string>(&value);
  if (text == nullptr || !text->starts_with('{') || holds_arrays(*text)) return nullptr;
  elements_ = std::make_shared<Array>(array_of(*text));
  for (const auto& element : *elements_) bytes_ += bytes_of_element(element);
  return elements_.get();
}

void ArrayElements::set(size_t place, Array::value_type element) {
  DDB_ASSERT(elements_ != nullptr && place <= elements_->size());
  const size_t bytes =
      bytes_ + bytes_of_element(element) - (place < elements_->size() ? bytes_of_element((*elements_)[place]) : 0);
  if (bytes > array_bytes_max) queries::stop("54000", "array size exceeds the maximum allowed (1 GB)");
  if (elements_.use_count() > 1) elements_ = std::make_shared<Array>(*elements_);
  if (place == elements_->size()) elements_->emplace_back();
  (*elements_)[place] = std::move(element);
  bytes_ = bytes, is_changed_ = true;
}

void ArrayElements::print_into(codec::Value& value) {
  if (std::exchange(is_changed_, false)) value = array_text(*elements_);
}

}  // namespace ddb::pg::routines
