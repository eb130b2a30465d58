# The tests that need the patches, besides the doctest cases named "mutant: ...".
if(NOT EXISTS ${PROJECT_SOURCE_DIR}/PATCHED)
  message(FATAL_ERROR "QUORUMD_MUTANTS needs the patched copy of the sources: run ./dev test --mutants")
endif()

add_custom_target(mutant_tests)
add_dependencies(mutant_tests quorumd_sim quorumd_bare_cores_main)

include(ProcessorCount)
ProcessorCount(processors)
add_test(NAME sim/mutants COMMAND quorumd_sim --mutants)
set_tests_properties(sim/mutants PROPERTIES TIMEOUT 7200 PROCESSORS ${processors})
add_test(NAME hotstuff/mutants COMMAND quorumd_bare_cores_main mutants 20000)
set_tests_properties(hotstuff/mutants PROPERTIES TIMEOUT 3600)

# These cases must fail with the bugs that tests/sim/mutants.cpp leaves to them. tests/model finds count-older-answers.
function(must_fail_with mutant program cases)
  add_dependencies(mutant_tests ${program})
  add_test(NAME mutant/${mutant} COMMAND ${program} --mutant ${mutant} -tc=${cases})
  set_tests_properties(mutant/${mutant} PROPERTIES PASS_REGULAR_EXPRESSION "Status: FAILURE")
endfunction()
must_fail_with(lease-without-promise test_raft "leases: *")
must_fail_with(forget-promise test_raft "leases: *")
must_fail_with(lease-in-transfer test_raft "leases: *")
must_fail_with(vote-before-joined test_raft "a node that joined*")
must_fail_with(removal-unknown test_raft "a removed learner learns*")
must_fail_with(recycle-in-use test_storage "a segment is not reused while*")
must_fail_with(sleep-through-install test_sim_snapshots "a read that waits for entries in a snapshot*")
