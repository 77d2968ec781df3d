# The Debian package, made by `./do package` (cpack -G DEB): what it holds, and what it says of itself.
set(OPENEFS_MAINTAINER "openefs <openefs@example.org>" CACHE STRING "Who answers for packages made here")
string(TIMESTAMP OPENEFS_BUILD_DATE "%a, %d %b %Y %H:%M:%S +0000" UTC)  # SOURCE_DATE_EPOCH, if that is set

set(deploy ${PROJECT_SOURCE_DIR}/deploy)
set(made ${PROJECT_BINARY_DIR}/package)
configure_file(${deploy}/package/changelog.in ${made}/changelog @ONLY)
add_custom_command(OUTPUT ${made}/openefs.1.gz ${made}/changelog.gz
  COMMAND ${deploy}/package/man-page $<TARGET_FILE:openefs> ${PROJECT_VERSION} > ${made}/openefs.1
  COMMAND gzip -9nf ${made}/openefs.1
  COMMAND gzip -9nkf ${made}/changelog
  DEPENDS openefs ${deploy}/package/man-page ${made}/changelog COMMENT "Writing the manual page" VERBATIM)
add_custom_target(openefs_package_files DEPENDS ${made}/openefs.1.gz ${made}/changelog.gz)

install(TARGETS openefs DESTINATION usr/bin)
install(FILES ${made}/openefs.1.gz DESTINATION usr/share/man/man1)
install(FILES ${deploy}/package/completion.bash DESTINATION usr/share/bash-completion/completions RENAME openefs)
file(GLOB units ${deploy}/systemd/*.service ${deploy}/systemd/*.target)
install(FILES ${units} DESTINATION lib/systemd/system)
install(FILES ${deploy}/systemd/openefs.sysusers DESTINATION usr/lib/sysusers.d RENAME openefs.conf)
install(FILES ${deploy}/package/copyright ${made}/changelog.gz DESTINATION usr/share/doc/openefs)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs/ DESTINATION usr/share/doc/openefs)
install(DIRECTORY ${deploy}/config/ DESTINATION usr/share/doc/openefs/examples)
install(DIRECTORY DESTINATION etc/openefs)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT ${OPENEFS_MAINTAINER})
set(CPACK_PACKAGING_INSTALL_PREFIX /)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "systemd | systemd-standalone-sysusers")
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "distributed NFSv4 file service over availability zones")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION
  "Linux machines mount it over NFS. It keeps working, with nothing lost, when a\n machine, a disk or a whole zone dies, and has the API of Amazon EFS.")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${deploy}/package/postinst ${deploy}/package/prerm ${deploy}/package/postrm)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
