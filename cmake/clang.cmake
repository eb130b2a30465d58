# The toolchain of the presets that need LLVM's tools: the tuned build, the fuzzers, the guided search and clang-tidy.
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 clang++ REQUIRED)
# By itself, clang takes the standard library in /usr, which can be older than that of g++.
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET libgcc PARENT_PATH gcc_folder)
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${gcc_folder})
