add_test(NAME "lint: lint_test" COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
set_tests_properties("lint: lint_test" PROPERTIES LABELS lint TIMEOUT 300)
