# Hostile input against the program that was built; it needs nothing but Python and a loopback address.
system_test("net: hostile input" ${busy_slots} 600
  ${python} ${CMAKE_CURRENT_SOURCE_DIR}/hostile.py --openefs $<TARGET_FILE:openefs>)
# Its 10,000 connections would take the ports that other tests need.
set_tests_properties("net: hostile input" PROPERTIES RUN_SERIAL TRUE
  # AddressSanitizer keeps freed memory, and up to 11 MiB of old stack frames for each thread.
  # The server's memory has to return to what it was.
  ENVIRONMENT "ASAN_OPTIONS=quarantine_size_mb=16:allocator_release_to_os_interval_ms=500:max_uar_stack_size_log=16")
