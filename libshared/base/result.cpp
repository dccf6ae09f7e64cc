#include "base/result.hpp"

#include <tuple>

#include "base/cause.hpp"

namespace ddb {

Error::Error(Code kind, std::string what, std::string remedy, std::string for_programs)
    : code{kind}, message{std::move(what)}, hint{std::move(remedy)}, detail{std::move(for_programs)} {}
Error::Error(SqlState sqlstate, std::string what, std::string remedy)
    : state{sqlstate}, message{std::move(what)}, hint{std::move(remedy)} {}
Error::Error(const Error&) = default;
Error::Error(Error&&) noexcept = default;
Error& Error::operator=(const Error&) = default;
Error& Error::operator=(Error&&) noexcept = default;
Error::~Error() = default;

Error Error::with(SqlState sqlstate) && {
  state = sqlstate;
  return std::move(*this);
}

Error Error::with(Cause why) && {
  cause = why;
  return std::move(*this);
}

Error Error::with(Cause why, ErrorFacts named) && {
  facts = std::make_shared<const ErrorFacts>(std::move(named));
  return std::move(*this).with(why);
}

const ErrorFacts& Error::about() const {
  static const ErrorFacts none;
  return facts ? *facts : none;
}

bool Error::operator==(const Error& other) const {
  return std::tie(code, message, hint, detail) == std::tie(other.code, other.message, other.hint, other.detail);
}

std::unexpected<Error> fail(Code code, std::string message, std::string hint, std::string detail) {
  return std::unexpected(Error{code, std::move(message), std::move(hint), std::move(detail)});
}

std::unexpected<Error> fail(SqlState state, std::string message, std::string hint) {
  return std::unexpected(Error{state, std::move(message), std::move(hint)});
}

std::unexpected<Error> interruption() {
  return std::unexpected(Error{SqlState::query_canceled, "interrupted"}.with(Cause::interrupted));
}

bool is_interruption(const Error& error) { return error.cause == Cause::interrupted; }

const char* name_of(Code code) {
  switch (code) {
    case Code::failed: return "failed";
    case Code::usage: return "usage";
    case Code::bad_data: return "bad_data";
    case Code::unavailable: return "unavailable";
    case Code::internal: return "internal";
    case Code::cannot_create: return "cannot_create";
    case Code::io: return "io";
    case Code::try_again: return "try_again";
    case Code::refused: return "refused";
    case Code::not_found: return "not_found";
    case Code::conflict: return "conflict";
    case Code::exists: return "exists";
    case Code::unknown_outcome: return "unknown_outcome";
    case Code::not_leader: return "not_leader";
    case Code::wrong_range: return "wrong_range";
    case Code::too_long: return "too_long";
    case Code::store_full: return "store_full";
    case Code::too_old: return "too_old";
    case Code::busy: return "busy";
    case Code::deadlock: return "deadlock";
  }
  return "other";
}

std::string to_string(const Error& error) {
  return error.hint.empty() ? error.message : error.message + ": " + error.hint;
}

}  // namespace ddb
