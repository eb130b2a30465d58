# A specification that each step of the core must satisfy, and the exploration of everything that a few nodes can do.
find_package(absl REQUIRED)

quorumd_library(model SOURCES spec.cpp USES quorumd_types)
quorumd_library(model_trace SOURCES apart.cpp trace.cpp trace_runs.cpp words.cpp USES quorumd_model quorumd_raft_world quorumd_bug_names)
quorumd_library(model_explore
  SOURCES explore.cpp key.cpp local.cpp probe.cpp steps.cpp world.cpp
  USES quorumd_model_trace absl::flat_hash_map)

quorumd_test(model SOURCES spec_test.cpp trace_test.cpp USES quorumd_model_trace TIMEOUT 300)
# Each run with a deliberate bug has a process of its own, and there are many. The exploration uses all the time that it
# gets.
quorumd_test(model/mutants SOURCES trace_mutants_test.cpp USES quorumd_model_trace quorumd_bug_names LABELS long TIMEOUT 300 UNSANITIZED)
quorumd_test(model/explore SOURCES explore_test.cpp USES quorumd_model_explore quorumd_bug_names LABELS long TIMEOUT 600 UNSANITIZED)

add_executable(quorumd_explore EXCLUDE_FROM_ALL main.cpp random_figures.cpp)
target_link_libraries(quorumd_explore PRIVATE quorumd_model_explore quorumd_bug_names)
add_dependencies(long_tests quorumd_explore)

add_subdirectory(hotstuff)
