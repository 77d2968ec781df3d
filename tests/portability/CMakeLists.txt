# Builds on and for other systems, in roots that debootstrap makes.
long_test("debian13: the README's commands" ${python} ${CMAKE_CURRENT_SOURCE_DIR}/fresh_debian.py 13)
long_test("rocksdb: mixed versions" ${python} ${CMAKE_CURRENT_SOURCE_DIR}/mixed_builds.py rocksdb $<TARGET_FILE:openefs>)
long_test("arm64: mixed with x86-64" ${python} ${CMAKE_CURRENT_SOURCE_DIR}/mixed_builds.py arm64 $<TARGET_FILE:openefs>)
