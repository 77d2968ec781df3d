# Today's program against what each release stored and offered.
if(NOT OPENEFS_SANITIZE)
  function(release_suites part file)
    foreach(suite ${ARGN})
      system_test("${part}: ${suite}" ${waiting_slots} 900 ${python} ${CMAKE_CURRENT_SOURCE_DIR}/${file} $<TARGET_FILE:openefs> -v ${suite})
    endforeach()
  endfunction()

  # The normal run opens the oldest stores and the newest.
  release_suites(releases releases_test.py FirstRelease)
  release_suites(check-system releases_test.py SecondRelease ThirdRelease FourthRelease FourthReleaseOnOneHost)
  release_suites(check-system fifth_release_test.py FifthRelease FifthReleaseOnOneHost)
  release_suites(releases sixth_release_test.py SixthRelease SixthReleaseOnOneHost)
  release_suites(check-system sixth_release_test.py TwoPlusOne FourPlusTwo ThreePlusThree FivePlusFour HalfWidened Widened)
  system_test("check-system: widening" ${waiting_slots} 600 ${CMAKE_CURRENT_SOURCE_DIR}/widening --quick $<TARGET_FILE:openefs>)
endif()
add_subdirectory(logs)
