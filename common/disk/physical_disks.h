// The disks beneath a directory. Partitions, logical volumes, RAID sets, btrfs subvolumes and loop
// devices fail with the disks that hold them, so two file systems are not yet two disks.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

namespace openefs {

// Sorted, such as {"nvme0n1", "sda"}. Names can be compared within one host, until it restarts.
using DiskNames = std::vector<std::string>;

// Of `path`, or of its nearest ancestor that exists. It needs no privilege and no device file, so
// pods and sandboxed units find the same answer. A file system whose disks Linux does not show,
// such as NFS or tmpfs, counts as one disk of its own. Empty: the path cannot be examined.
DiskNames DisksBeneath(const std::string& path);

// The same with the kernel's answers at other places than /sys and /proc/self/mountinfo.
DiskNames DisksBeneath(const std::string& path, const std::string& sysfs,
                       const std::string& mountinfo);

// Whether the loss of one disk can take both. Also true if the disks of either are unknown.
// Both are ranges of names.
template <typename One, typename Other>
bool MayShareDisk(const One& one, const Other& other) {
  return one.empty() || other.empty() ||
         std::find_first_of(one.begin(), one.end(), other.begin(), other.end()) != one.end();
}

}  // namespace openefs
