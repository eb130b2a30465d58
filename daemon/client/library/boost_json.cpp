// With its own copy of Boost.JSON, the library needs no library of Boost at run time.
#include <boost/json/src.hpp>
