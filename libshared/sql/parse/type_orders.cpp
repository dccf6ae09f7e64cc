#include "sql/parse/type_orders.hpp"

#include <atomic>
#include <charconv>
#include <map>
#include <mutex>

namespace ddb::sql {

namespace {

std::atomic<TypeOrderFactory> type_order_factory = nullptr;

constexpr std::string_view icu_provider = "-x-icu", libc_provider = "-x-libc";
constexpr std::pair<std::string_view, bool LanguageName::*> language_flags[]{
    {"-ascii", &LanguageName::has_ascii_case}, {"-loose", &LanguageName::is_loose}, {"-lower", &LanguageName::folds_case}};

}  // namespace

void use_type_orders(TypeOrderFactory factory) { type_order_factory = factory; }

const codec::TextOrder* find_type_order(const std::string& name) {
  static std::mutex mutex;
  // Never destroyed: programs commit while they end.
  static auto* const known = new std::map<std::string, std::unique_ptr<const codec::TextOrder>>;
  thread_local const std::pair<const std::string, std::unique_ptr<const codec::TextOrder>>* latest = nullptr;  // each key asks
  if (latest != nullptr && latest->first == name) return latest->second.get();
  const std::scoped_lock lock{mutex};
  if (const auto found = known->find(name); found != known->end()) return latest = &*found, found->second.get();
  const TypeOrderFactory factory = type_order_factory;
  auto made = factory != nullptr ? factory(name) : nullptr;
  return made != nullptr ? known->emplace(name, std::move(made)).first->second.get() : nullptr;
}

std::optional<LanguageName> LanguageName::parse(std::string_view name) {
  LanguageName out{.tag = name.substr(0, name.find("-x-"))};
  if (out.tag.empty() || name.starts_with("pg_")) return std::nullopt;
  name.remove_prefix(out.tag.size());
  const auto take = [&](std::string_view word) { return name.starts_with(word) && (name.remove_prefix(word.size()), true); };
  out.is_libc = take(libc_provider);
  if (!out.is_libc && !take(icu_provider)) return std::nullopt;
  for (const auto& [word, flag] : language_flags) out.*flag = take(word);
  if (take("-")) name = {std::from_chars(name.begin(), name.end(), out.number).ptr, name.end()};
  return name.empty() ? std::optional{out} : std::nullopt;
}

std::string LanguageName::text() const {
  std::string out = std::string{tag}.append(is_libc ? libc_provider : icu_provider);
  for (const auto& [word, flag] : language_flags)
    if (this->*flag) out += word;
  return number == 0 ? out : out.append("-").append(std::to_string(number));
}

bool has_byte_equality(std::string_view order) {
  const auto language = LanguageName::parse(order);
  return language && !language->is_loose && !language->folds_case;
}

bool involves_language(std::string_view order) { return order.contains(icu_provider) || order.contains(libc_provider); }

}  // namespace ddb::sql
