# deploy/package/pack defines the macros and fills the build root.

# The files are final: nothing is stripped or compressed again, and the bundled libraries are offered to no other package.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_filedigest_algorithm 8

Name: openefs
Version: %{openefs_version}
Release: %{openefs_revision}
Summary: %{openefs_summary}
License: Apache-2.0 AND LicenseRef-see-opt-openefs-licenses
AutoReqProv: no
Recommends: systemd, ca-certificates, tzdata
OrderWithRequires: systemd

%description
%{openefs_description}

%install
"%{openefs_release}/install" --root "%{buildroot}"

# Lua is built into rpm, so the package also installs into a root without a shell. arg[2] counts the installed versions.
%pre -p <lua>
if posix.access("/bin/sh", "x") then
  local done = os.execute([==[
%include %{openefs_release}/libexec/preinst
]==])
  if done ~= true and done ~= 0 then error("the running roles forbid this upgrade") end
end

%post -p <lua>
if posix.access("/bin/sh", "x") then
  local done = os.execute("/opt/openefs/libexec/after-install" .. (tonumber(arg[2]) > 1 and " upgrade" or ""))
  if done ~= true and done ~= 0 then error("/opt/openefs/libexec/after-install failed") end
end

%preun -p <lua>
if tonumber(arg[2]) == 0 and posix.access("/run/systemd/system") then os.execute("systemctl stop openefs.target") end

%postun -p <lua>
if tonumber(arg[2]) == 0 and posix.access("/run/systemd/system") then os.execute("systemctl daemon-reload") end

%files
%defattr(-,root,root,-)
/opt/openefs
/usr/bin/openefs
/usr/lib/systemd/system/*
/usr/lib/sysusers.d/openefs.conf
/usr/sbin/mount.openefs
/usr/share/bash-completion/completions/openefs
/usr/share/openefs
%doc /usr/share/doc/openefs
%doc /usr/share/man/man1/openefs.1.gz
