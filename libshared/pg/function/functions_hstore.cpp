// Functions and operators of hstore.
#include <algorithm>
#include <array>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/hstore.hpp"
#include "pg/type/record.hpp"

namespace ddb::pg {

namespace {

/// nullopt: the call has failed. NULL has no pairs.
std::optional<Hstore> hstore_at(const Call& call, int i) {
  auto pairs = hstore_of(call.text(i));
  if (pairs) return *std::move(pairs);
  return call.fail(pairs.error()), std::nullopt;
}

/// For bodies whose first argument is an hstore.
template <void (*body)(const Call&, Hstore&)>
void of_hstore(const Call& call) {
  if (auto pairs = hstore_at(call, 0)) body(call, *pairs);
}

std::optional<std::string> text_or_null(const Call& call, int i) {
  return call.null(i) ? std::nullopt : std::optional{call.text(i)};
}

std::optional<std::string> value_of_key(const Hstore& pairs, const std::optional<std::string>& key) {
  const auto found = key ? pairs.find(*key) : pairs.end();
  return found == pairs.end() ? std::nullopt : found->second;
}

// Making them.

void give_pairs(const Call& call, const Array& keys, const Array& values) {
  if (keys.size() != values.size()) return call.fail(refuse("2202E", "arrays must have same bounds").error());
  Hstore out;
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::optional<std::string>& key = keys[i];
    if (!key) return call.fail(refuse("22004", "null value not allowed for hstore key").error());
    out.try_emplace(*key, values[i]);
  }
  call.give(hstore_text(out));
}

void hstore_pair(const Call& call) {
  if (!call.null(0)) give_pairs(call, {call.text(0)}, {text_or_null(call, 1)});
}

/// Of keys and values. If the values are NULL, each is.
void hstore_of_arrays(const Call& call) {
  const Array keys = array_of(call.text(0));
  if (holds_arrays(call.text(0)) || holds_arrays(call.text(1)))
    return call.fail(refuse("2202E", "wrong number of array subscripts").error());
  if (!call.null(0)) give_pairs(call, keys, call.null(1) ? Array(keys.size()) : array_of(call.text(1)));
}

/// {a,1,b,2} or {{a,1},{b,2}}
void hstore_of_array(const Call& call) {
  const std::string text = call.text(0);
  const Array all = leaves_of(text);
  if (holds_arrays(text) ? all.size() != 2 * array_of(text).size() : all.size() % 2 != 0)
    return call.fail(refuse("2202E", "array must have even number of elements, or two columns").error());
  std::array<Array, 2> halves;
  for (size_t i = 0; i < all.size(); ++i) halves.at(i % 2).push_back(all[i]);
  give_pairs(call, halves[0], halves[1]);
}

/// Of the arguments (the names of its fields, a record). Those of NULL are NULL.
RecordFields named_fields(const Call& call, const Array& names) {
  RecordFields out = fields_of(call.text(1)).value_or(RecordFields{});
  out.resize(names.size());
  return out;
}

void hstore_of_fields(const Call& call) {
  const Array names = array_of(call.text(0));
  give_pairs(call, names, named_fields(call, names));
}

/// (names, record, hstore)
void hstore_into_fields(const Call& call) {
  const auto pairs = hstore_at(call, 2);
  if (!pairs || (call.null(1) && call.null(2))) return;
  const Array names = array_of(call.text(0));
  RecordFields fields = named_fields(call, names);
  for (size_t i = 0; i < names.size(); ++i)
    if (const auto found = pairs->find(names[i].value_or("")); found != pairs->end()) fields[i] = found->second;
  call.give(record_text(fields));
}

// Looking into them.

void hstore_value(const Call& call, Hstore& pairs) {
  if (const auto value = value_of_key(pairs, call.text(1))) call.give(*value);
}

void hstore_values(const Call& call, Hstore& pairs) {
  Array out = leaves_of(call.text(1));
  for (auto& one : out) one = value_of_key(pairs, one);
  call.give(array_text(out));
}

void hstore_has(const Call& call, Hstore& pairs) { call.give(int64_t{pairs.contains(call.text(1))}); }
void hstore_defines(const Call& call, Hstore& pairs) { call.give(int64_t{value_of_key(pairs, call.text(1)).has_value()}); }

/// NULL among the keys does not count.
template <bool all>
void hstore_has_keys(const Call& call, Hstore& pairs) {
  const auto decides = [&](const std::optional<std::string>& key) { return key && pairs.contains(*key) != all; };
  call.give(int64_t{std::ranges::any_of(leaves_of(call.text(1)), decides) != all});
}

bool has_pair(const Hstore& pairs, const Hstore::value_type& pair) {
  const auto found = pairs.find(pair.first);
  return found != pairs.end() && found->second == pair.second;
}

void hstore_contains(const Call& call, Hstore& pairs) {
  if (const auto part = hstore_at(call, 1))
    call.give(int64_t{std::ranges::all_of(*part, [&](const auto& pair) { return has_pair(pairs, pair); })});
}

template <bool keys, bool values>
void hstore_listed(const Call& call, Hstore& pairs) {
  Array out;
  for (const auto& [key, value] : pairs) {
    if (keys) out.emplace_back(key);
    if (values) out.push_back(value);
  }
  call.give(array_text(out));
}

void hstore_matrix(const Call& call, Hstore& pairs) {
  std::string out;
  for (const auto& [key, value] : pairs) out += (out.empty() ? "" : ",") + array_text({key, value});
  call.give("{" + out + "}");
}

template <bool loose>
void hstore_as_json(const Call& call, Hstore& pairs) {
  call.give(hstore_json(pairs, loose));
}

// Changing them.

void hstore_join(const Call& call, Hstore& pairs) {
  auto later = hstore_at(call, 1);
  if (!later) return;
  later->merge(pairs);
  call.give(hstore_text(*later));
}

/// SET h[key] = value
void hstore_set(const Call& call, Hstore& pairs) {
  if (call.null(1)) return call.fail(refuse("22004", "hstore subscript in assignment must not be null").error());
  pairs[call.text(1)] = text_or_null(call, 2);
  call.give(hstore_text(pairs));
}

void hstore_without(const Call& call, Hstore& pairs) {
  const auto gone = hstore_at(call, 1);
  if (!gone) return;
  std::erase_if(pairs, [&](const auto& pair) { return has_pair(*gone, pair); });
  call.give(hstore_text(pairs));
}

/// With only the keys of an array, or without them.
template <bool with>
void hstore_part(const Call& call, Hstore& pairs) {
  Hstore named;
  for (const auto& key : leaves_of(call.text(1)))
    if (key) named.insert(pairs.extract(*key));
  call.give(hstore_text(with ? named : pairs));
}

void hstore_without_key(const Call& call, Hstore& pairs) {
  pairs.erase(call.text(1));
  call.give(hstore_text(pairs));
}

constexpr std::array hstore_table{
    Function{"pg_hstore_pair", entry<hstore_pair>},
    Function{"pg_hstore_of_arrays", entry<hstore_of_arrays>},
    Function{"pg_hstore_of_array", strict<hstore_of_array>},
    Function{"pg_hstore_of_record", 2, entry<hstore_of_fields>},
    Function{"pg_hstore_into_record", 3, entry<hstore_into_fields>},
    Function{"pg_hstore_value", strict<of_hstore<hstore_value>>},
    Function{"pg_hstore_values", strict<of_hstore<hstore_values>>},
    Function{"exist", strict<of_hstore<hstore_has>>},
    Function{"defined", strict<of_hstore<hstore_defines>>},
    Function{"pg_hstore_has_any", strict<of_hstore<hstore_has_keys<false>>>},
    Function{"pg_hstore_has_all", strict<of_hstore<hstore_has_keys<true>>>},
    Function{"pg_hstore_contains", strict<of_hstore<hstore_contains>>},
    Function{"akeys", strict<of_hstore<hstore_listed<true, false>>>},
    Function{"avals", strict<of_hstore<hstore_listed<false, true>>>},
    Function{"hstore_to_array", strict<of_hstore<hstore_listed<true, true>>>},
    Function{"hstore_to_matrix", strict<of_hstore<hstore_matrix>>},
    Function{"hstore_to_json", strict<of_hstore<hstore_as_json<false>>>},
    Function{"hstore_to_json_loose", strict<of_hstore<hstore_as_json<true>>>},
    Function{"pg_hstore_join", strict<of_hstore<hstore_join>>},
    Function{"pg_hstore_set", 3, entry<of_hstore<hstore_set>>},
    Function{"pg_hstore_without", strict<of_hstore<hstore_without>>},
    Function{"pg_hstore_without_key", strict<of_hstore<hstore_without_key>>},
    Function{"pg_hstore_without_keys", strict<of_hstore<hstore_part<false>>>},
    Function{"slice", strict<of_hstore<hstore_part<true>>>},
};

}  // namespace

std::span<const Function> hstore_functions() { return hstore_table; }

}  // namespace ddb::pg
