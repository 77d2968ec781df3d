# Real Linux clients against the program that was built. The default selection takes a few minutes; everything, with
# the cluster of processes and its faults: cmake -DOPENEFS_GUEST_SET=full, or tests/guest/run by hand.
set(OPENEFS_GUEST_SET quick CACHE STRING "Cases of real Linux clients that ctest runs: quick or full")

# What follows the target are properties of the test.
function(openefs_guest_test target)
  add_test(NAME "guest: ${target}"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --openefs $<TARGET_FILE:openefs> --target ${target} --set ${OPENEFS_GUEST_SET})
  set_tests_properties("guest: ${target}" PROPERTIES LABELS guest SKIP_RETURN_CODE 77 TIMEOUT 7200 ${ARGN})
endfunction()

# Whether the tests' own certificates are signed as amazon-efs-utils signs them.
add_test(NAME "guest: efs_certificate" COMMAND python3 -m doctest ${CMAKE_CURRENT_SOURCE_DIR}/tools/efs_certificate.py)
set_tests_properties("guest: efs_certificate" PROPERTIES LABELS unit TIMEOUT 60)

if(TARGET openefs AND NOT OPENEFS_SANITIZE)
  # One client and one server take turns, and leave a processor to other tests.
  openefs_guest_test(dev COST 2000 DEPENDS "guest: cluster")
  # It often waits for elections and leases, so unit tests run beside it. Tests with servers of their own
  # would starve its repairs, and come after it.
  openefs_guest_test(cluster COST 3000 PROCESSORS 2)
  openefs_guest_test(max_io RUN_SERIAL TRUE)
endif()
