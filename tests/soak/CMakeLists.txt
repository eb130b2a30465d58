add_test(NAME soak/judges COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/judges_test.py)
set_tests_properties(soak/judges PROPERTIES TIMEOUT 120)
