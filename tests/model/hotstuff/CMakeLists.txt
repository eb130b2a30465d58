# Twins, and a member that sends anything, against bare HotStuff cores.
quorumd_library(bare_cores
  SOURCES adversary.cpp bare_member.cpp explore.cpp twins.cpp uplinks.cpp
  USES quorumd_types quorumd_hotstuff quorumd_coro absl::flat_hash_map)

add_executable(quorumd_bare_cores_main main.cpp)
set_target_properties(quorumd_bare_cores_main PROPERTIES OUTPUT_NAME quorumd_bare_cores)
target_link_libraries(quorumd_bare_cores_main PRIVATE quorumd_flags quorumd_bare_cores quorumd_bug_names)

function(bare_cores_test name labels)
  add_test(NAME hotstuff/${name} COMMAND quorumd_bare_cores_main ${ARGN})
  set_tests_properties(hotstuff/${name} PROPERTIES LABELS "${labels}" TIMEOUT 1800)
endfunction()
bare_cores_test(twins-short model twins 1 1000)
bare_cores_test(games-short model games 1 200)
bare_cores_test(uplinks-short model uplinks 1 80)
bare_cores_test(explore-short model explore 1 2 2 pairs)
if(NOT QUORUMD_SANITIZE)
  bare_cores_test(twins-all "model;long" twins-all 3)
  bare_cores_test(twins "model;long" twins 1 100000)
  bare_cores_test(games "model;long" games 1 20000)
  bare_cores_test(uplinks "model;long" uplinks 1 2000)
  bare_cores_test(explore-views "model;long" explore 1 3 2 pairs)
  bare_cores_test(explore-epochs "model;long" explore 2 1 3 pairs)
endif()
