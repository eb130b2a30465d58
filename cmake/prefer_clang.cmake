# The toolchain of the presets. Debian 12's default compilers are too old, and the name of Debian's clang has a version.
if(NOT CMAKE_CXX_COMPILER AND "$ENV{CXX}" STREQUAL "")
  find_program(CMAKE_CXX_COMPILER NAMES clang++-16 clang++-19 clang++ c++ REQUIRED)
endif()
