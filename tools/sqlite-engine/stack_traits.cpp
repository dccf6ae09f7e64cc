// Replaces the one file of libboost_context.a that needs static thread-local storage. dlopen() cannot provide that once the program
// has used the same variables, or its small reserve.
#include <unistd.h>

#include <boost/context/stack_traits.hpp>
#include <cstdint>

namespace boost::context {

bool stack_traits::is_unbounded() noexcept { return true; }
std::size_t stack_traits::page_size() noexcept { return static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)); }
std::size_t stack_traits::default_size() noexcept { return 128 << 10; }
std::size_t stack_traits::minimum_size() noexcept { return page_size(); }
std::size_t stack_traits::maximum_size() noexcept { return SIZE_MAX; }

}  // namespace boost::context
