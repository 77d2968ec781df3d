# What is in deploy/. The files by what reads them; the lab in a real Docker engine with real Linux clients only where
# that is asked for, because it takes minutes: cmake -DOPENEFS_LAB_TEST=ON, or ./do lab-test.
option(OPENEFS_LAB_TEST "Run the lab's own test (label lab), with a Docker engine of its own where there is none" OFF)

add_test(NAME "deploy: files" COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/files_test.py)
set_tests_properties("deploy: files" PROPERTIES LABELS unit TIMEOUT 300)

option(OPENEFS_HOSTS_TEST "Run the test of the package with six hosts, too (label hosts)" OFF)
if(TARGET openefs AND NOT OPENEFS_SANITIZE)
  set(package_test python3 ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py ${PROJECT_BINARY_DIR} $<TARGET_FILE:openefs>)
  add_test(NAME "deploy: package" COMMAND ${package_test} 3)
  set_tests_properties("deploy: package" PROPERTIES LABELS unit SKIP_RETURN_CODE 77 TIMEOUT 900 COST 1000
    DEPENDS "guest: cluster")
  if(OPENEFS_HOSTS_TEST)
    add_test(NAME "hosts: six" COMMAND ${package_test} 6)
    set_tests_properties("hosts: six" PROPERTIES LABELS hosts SKIP_RETURN_CODE 77 TIMEOUT 1800 RUN_SERIAL TRUE)
  endif()
endif()

if(TARGET openefs AND NOT OPENEFS_SANITIZE AND OPENEFS_LAB_TEST)
  add_test(NAME "lab: smoke" COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lab_test $<TARGET_FILE:openefs>)
  set_tests_properties("lab: smoke" PROPERTIES LABELS lab SKIP_RETURN_CODE 77 TIMEOUT 2400 RUN_SERIAL TRUE)
endif()
