# What is in deploy/: the files by the programs that read them, the package on hosts of its own, the lab in a Docker engine.
system_test("deploy: files" ${busy_slots} 900 ${python} ${CMAKE_CURRENT_SOURCE_DIR}/files_test.py -v)

if(NOT OPENEFS_SANITIZE)
  set(package_test ${python} ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py ${PROJECT_BINARY_DIR} $<TARGET_FILE:openefs>)
  system_test("deploy: package" ${cluster_slots} 1200 ${package_test} 3)
  long_test("hosts: six" ${package_test} 6)
  long_test("hosts: one grows to three" ${python} ${CMAKE_CURRENT_SOURCE_DIR}/one_host_test.py ${PROJECT_BINARY_DIR} $<TARGET_FILE:openefs>)
  long_test("packages: formats" ${python} ${CMAKE_CURRENT_SOURCE_DIR}/formats_test.py ${PROJECT_BINARY_DIR} $<TARGET_FILE:openefs>)
  long_test("kubernetes: pods" ${PROJECT_SOURCE_DIR}/tests/kubernetes/run $<TARGET_FILE:openefs>)
  long_test("lab: smoke" ${CMAKE_CURRENT_SOURCE_DIR}/lab_test $<TARGET_FILE:openefs>)
endif()
