# Profile-guided and link-time optimization of the libraries on the data path, for deploy/package/train.
set(OPENEFS_PGO "" CACHE STRING "generate: instrument the program. A file: optimize by that profile")

if(OPENEFS_PGO STREQUAL "generate")
  set(pgo_flags -fprofile-generate)
  target_link_options(openefs PRIVATE ${pgo_flags})
elseif(OPENEFS_PGO)
  set(pgo_flags -fprofile-use=${OPENEFS_PGO} -flto=thin -Wno-backend-plugin)
  target_link_options(openefs PRIVATE -flto=thin -fuse-ld=lld-${OPENEFS_COMPILER_MAJOR})
endif()
foreach(folder proto common replication metadata datastore server)
  target_compile_options(openefs_${folder} PRIVATE ${pgo_flags})
endforeach()
