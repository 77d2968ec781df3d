# What a release holds. After the target openefs_package_files, `cmake --install` writes it to PREFIX/openefs, and
# deploy/package/pack wraps that directory as tar, DEB and RPM. See docs/operators/packages.md.
set(deploy ${PROJECT_SOURCE_DIR}/deploy)
set(made ${PROJECT_BINARY_DIR}/package)

# The same objects, linked again for the bundled loader and libraries. Unlike DT_RUNPATH, DT_RPATH also holds for the
# libraries' own dependencies, and LD_LIBRARY_PATH cannot override it. $ORIGIN needs /proc; the second entry does not.
add_executable(openefs_bundled EXCLUDE_FROM_ALL $<TARGET_OBJECTS:openefs>)
foreach(property LINK_LIBRARIES LINK_OPTIONS)
  get_property(value TARGET openefs PROPERTY ${property})
  set_property(TARGET openefs_bundled PROPERTY ${property} ${value})
endforeach()
target_link_options(openefs_bundled PRIVATE LINKER:--dynamic-linker=/opt/openefs/lib/ld.so,--disable-new-dtags,--strip-all)
set_target_properties(openefs_bundled PROPERTIES LINKER_LANGUAGE CXX RUNTIME_OUTPUT_DIRECTORY ${made} OUTPUT_NAME openefs
  BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH "$ORIGIN/../lib;/opt/openefs/lib")
add_dependencies(openefs_bundled openefs)

add_custom_command(OUTPUT ${made}/openefs.1.gz
  COMMAND ${deploy}/package/man-page ${PROJECT_VERSION} ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:openefs> > ${made}/openefs.1
  COMMAND gzip -9nf ${made}/openefs.1
  DEPENDS openefs ${deploy}/package/man-page COMMENT "Writing the manual page" VERBATIM)
# The manual's pages are installed beside the changelog, not in a folder docs.
add_custom_command(OUTPUT ${made}/CHANGELOG.md COMMAND sed "s|](docs/|](|g" ${PROJECT_SOURCE_DIR}/CHANGELOG.md > ${made}/CHANGELOG.md
  DEPENDS ${PROJECT_SOURCE_DIR}/CHANGELOG.md VERBATIM)
add_custom_target(openefs_package_files DEPENDS openefs_bundled ${made}/openefs.1.gz ${made}/CHANGELOG.md)
file(CONFIGURE OUTPUT ${made}/release CONTENT "version=${PROJECT_VERSION}\nmachine=${CMAKE_SYSTEM_PROCESSOR}\n")

install(PROGRAMS $<TARGET_FILE:openefs_bundled> DESTINATION openefs/bin)
install(PROGRAMS ${deploy}/package/openefs ${deploy}/package/install ${deploy}/package/uninstall DESTINATION openefs)
install(PROGRAMS ${deploy}/package/preinst ${deploy}/package/after-install DESTINATION openefs/libexec)
install(FILES ${made}/release DESTINATION openefs)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION openefs/licenses RENAME openefs)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/control/api/console/vendor/licenses/ DESTINATION openefs/licenses/console)

# `install` copies these to the same paths below /usr.
set(usr openefs/usr)
file(GLOB units CONFIGURE_DEPENDS ${deploy}/systemd/*.service ${deploy}/systemd/*.target)
install(FILES ${units} DESTINATION ${usr}/lib/systemd/system)
install(FILES ${deploy}/systemd/openefs.sysusers DESTINATION ${usr}/lib/sysusers.d RENAME openefs.conf)
install(PROGRAMS ${deploy}/package/mount.openefs DESTINATION ${usr}/sbin)
install(FILES ${made}/openefs.1.gz DESTINATION ${usr}/share/man/man1)
install(FILES ${deploy}/package/completion.bash DESTINATION ${usr}/share/bash-completion/completions RENAME openefs)
install(FILES ${deploy}/observe/alerts.yml ${deploy}/observe/dashboard.json DESTINATION ${usr}/share/openefs)
install(FILES ${deploy}/package/copyright ${made}/CHANGELOG.md DESTINATION ${usr}/share/doc/openefs)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs/ DESTINATION ${usr}/share/doc/openefs)
install(DIRECTORY ${deploy}/config/ DESTINATION ${usr}/share/doc/openefs/examples)

# Boost and CLI11 are compiled into the program; a header of each identifies its package.
install(CODE "execute_process(COMMAND \"${deploy}/package/bundle.py\" \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/openefs\"
  ${CMAKE_LIBRARY_ARCHITECTURE} /usr/include/boost/version.hpp /usr/include/CLI/CLI.hpp
  --runtime \"${OPENEFS_RUNTIME}\" --compiler-version ${CMAKE_CXX_COMPILER_VERSION} COMMAND_ERROR_IS_FATAL ANY)")
