# The release check's forms of long tests. parts.py sets their seeds, and says how long each part may take.
add_test(NAME "checks: checks_test" COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/checks_test.py)
set_tests_properties("checks: checks_test" PROPERTIES TIMEOUT 300 LABELS unit)

if(NOT OPENEFS_SANITIZE)
  add_test(NAME "checks: selection_test" COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/selection_test.py ${PROJECT_BINARY_DIR})
  set_tests_properties("checks: selection_test" PROPERTIES TIMEOUT 300 LABELS unit)

  # One or two minutes each. The normal run has looked for the planted bugs, with seeds that are known to find them.
  check_test("simulators: cluster" $<TARGET_FILE:openefs-sim> --seeds 100000 --seconds 120)
  check_test("simulators: sick cluster" $<TARGET_FILE:openefs-sim> --sick --seeds 100000 --seconds 120)
  check_test("simulators: caching front-ends" $<TARGET_FILE:openefs-sim> --cached --seeds 100000 --seconds 120)
  check_test("simulators: raft" env OPENEFS_SIM_SEEDS=12000 $<TARGET_FILE:replication_test> ${fail_without_cases} "the core keeps*")
  check_test("simulators: moves" env OPENEFS_SEEDS=800 $<TARGET_FILE:moves_test> ${fail_without_cases} [many])
  check_test("simulators: growth" env OPENEFS_SEEDS=250 $<TARGET_FILE:moves_test> ${fail_without_cases} [growth])
  check_test("simulators: migration" env OPENEFS_SEEDS=300 $<TARGET_FILE:migration_test> ${fail_without_cases} "file systems migrate*")
  check_test("simulators: shards" env OPENEFS_SEEDS=1000 $<TARGET_FILE:shards_test> ${fail_without_cases} "[seeds]~mistakes*")
  check_test("simulators: transfers" env OPENEFS_SEEDS=30 $<TARGET_FILE:transfer_test> ${fail_without_cases} [model])
  check_test("simulators: rollbacks" env OPENEFS_SEEDS=60 $<TARGET_FILE:rollback_test> ${fail_without_cases} [seeds])

  set(guests ${PROJECT_SOURCE_DIR}/tests/guest/run --openefs $<TARGET_FILE:openefs>)
  set(turns env TURNS_SECONDS=120 ${guests})
  check_test("turns: cluster, NFSv4.0" ${turns} --target cluster --vers 4.0 turns)
  check_test("turns: cluster, NFSv4.2" ${turns} --target cluster --vers 4.2 turns)
  check_test("turns: max_io, NFSv4.1" ${turns} --target max_io --vers 4.1 turns)

  # Cases that the normal run leaves out, in their small forms.
  set(small ${guests} --set quick)
  check_test("guests: dev" ${small} --target dev --vers 4.2
    build fio names cut_off_reader delegations evicted same_name snapshot_restore spread power_failure)
  check_test("guests: cluster" ${small} --target cluster by_name metering frozen_clock)
  set_tests_properties("check-guests: dev" "check-guests: cluster" PROPERTIES RUN_SERIAL FALSE PROCESSORS ${processor_slots})

  # Too slow for CI, as are the tests of this name in other folders. The long run has them all in its parts `guests` and `defaults`.
  system_test("check-system: guests on Max I/O" ${cluster_slots} 2400 ${small} --target max_io)
  system_test("check-system: load generator" ${processor_slots} 900
    ${python} ${PROJECT_SOURCE_DIR}/tests/net/bench.py --openefs $<TARGET_FILE:openefs> -v)
  function(slow_cli_tests slots)
    foreach(name ${ARGN})
      system_test("check-system: ${name}_test" ${slots} 1200 ${python} ${PROJECT_SOURCE_DIR}/tests/cli/${name}_test.py $<TARGET_FILE:openefs> -v)
    endforeach()
  endfunction()
  slow_cli_tests(${waiting_slots} administration classes console home_directories metering notices replicas terraform)
  slow_cli_tests(${processor_slots} groups join)
  slow_cli_tests(${cluster_slots} partition)

  set(damage ${PROJECT_SOURCE_DIR}/tests/damage)
  system_test("check-damage: flipped bits" ${busy_slots} 2400
    env OPENEFS_OFFSETS=1 ${python} ${damage}/flipped_bits_test.py $<TARGET_FILE:openefs> -v)
  system_test("check-damage: lost and full disks" ${busy_slots} 2400 ${python} ${damage}/disks_test.py $<TARGET_FILE:openefs> -v)

  # The clients write for as long as a trial takes, so on busy processors it has more to repair and takes longer still.
  function(promises slots)
    foreach(trials ${ARGN})
      system_test("check-promises: ${trials}" ${slots} 2400
        env OPENEFS_PAIRS=2 ${python} ${damage}/promises_test.py $<TARGET_FILE:openefs> -v ${trials})
    endforeach()
  endfunction()
  promises(${cluster_slots} CodedHosts CodedGrowth CodedHost SeveralHosts)
  promises(${busy_slots} OneHost OlderImages PartsOfDisks)

  set(built ${PROJECT_BINARY_DIR} $<TARGET_FILE:openefs>)
  set(runbooks ${PROJECT_SOURCE_DIR}/tests/runbooks)
  system_test("check-manual: commands" ${processor_slots} 2400 ${python} ${runbooks}/manual_commands_test.py ${built})
  system_test("check-manual: a first administrator" ${processor_slots} 2400 ${python} ${runbooks}/path_test.py ${built} Pages Path Uninstalling)
  foreach(family Ipv4 Ipv6)
    system_test("check-access: ${family}" ${processor_slots} 2400 ${python} ${runbooks}/closed_test.py ${built} ${family})
  endforeach()

  # The long run also upgrades 0.2.0, whose build takes ten minutes.
  set(deploy ${PROJECT_SOURCE_DIR}/tests/deploy)
  check_test("packages: formats" ${python} ${deploy}/formats_test.py ${built} Unpacked EmptyRoot Assets
    Installed.test_the_three_formats_make_a_cluster_on_debian_13 Installed.test_the_deb_upgrades_a_running_0_3_0)
  check_test("packages: mount helper" ${python} ${deploy}/relay_test.py ${built})
endif()
