#!/usr/bin/env python3
"""The console in headless Chromium, before `openefs dev`: a person signs in, creates a file system, copies how to
mount it, makes an access point, and deletes it all.

usage: console_test.py OPENEFS_BINARY
"""

import json
import re
import socket
import urllib.error
import urllib.request

import dev
import nfs
from browser import BrowserTest, By, Keys
from nfs_client import Client

# 10,000 file systems, of which the first 2,500 have two clients each. Counts how often the page looks at a client.
EXTEND_LISTS = """
    Object.assign(window, {mostReadsInATask: 0, pauses: []});
    let reads = 0;
    const later = setTimeout;
    window.setTimeout = (work, ms) => (pauses.push(ms), later(work, ms));
    const idOf = (i) => `many-${String(i).padStart(4, '0')}`;
    const clientOf = (_, i) => ({
      get FileSystemId() {
        if (reads === 0) queueMicrotask(() => (reads = 0));
        mostReadsInATask = Math.max(mostReadsInATask, ++reads);
        return idOf(i >> 1);
      },
    });
    Response.prototype.json = async function () {
      const answer = JSON.parse(await this.text());
      const fileSystemOf = (_, i) => ({...answer.FileSystems[0], FileSystemId: idOf(i), Name: undefined});
      if (answer.FileSystems) answer.FileSystems = Array.from({length: 10000}, fileSystemOf);
      if (answer.Clients) answer.Clients = Array.from({length: 5000}, clientOf);
      return answer;
    };"""


class ConsoleTest(BrowserTest):
    def test_history(self):
        _, target = self.open_new("graphed", "History")
        with self.mount(target) as client:
            self.assertEqual(client.write(b"file", bytes(36_000)), nfs.OK)
        self.see("Written", ".graphs")
        self.choose("range", "Last 6 hours")
        self.see("peak 100 B/s", ".graphs .figure:nth-child(2)")  # in a period of 360 s
        self.see("peak 44.0 KiB", ".graphs")
        self.assert_quiet()

    def test_snapshots(self):
        _, target = self.open_new("rewound", "Snapshots")
        with self.mount(target) as client:
            self.assertEqual(client.write(b"file", b"past"), nfs.OK)
            self.fill_in("Take snapshot", "first")
            self.assertEqual(client.write(b"file", b"next"), nfs.OK)
            self.fill_in("Restore first")
            self.see("To undo that, restore before-restore")
            self.assertEqual(client.read(b"file", 4), b"past")
        self.fill_in("Delete first")
        self.gone("first")
        self.fill_in("Set schedule")
        self.see("24 snapshots")
        self.fill_in("Set schedule", "", "168")
        self.see("168 snapshots")
        self.open_dialog("Set schedule")
        self.assertEqual(self.browser.find_element(By.ID, "kept").get_attribute("value"), "168")
        self.type(Keys.TAB + "5")
        self.see("It keeps 168 now. Its oldest snapshots will be deleted.", "dialog")
        self.submit()
        self.fill_in("Remove the schedule hourly")
        self.see("No schedules")

    def test_a_snapshot_is_copied_to_a_new_file_system(self):
        source, target = self.open_new("original", "Snapshots")
        with self.mount(target) as client:
            self.assertEqual(client.write(b"file", b"past"), nfs.OK)
            self.fill_in("Take snapshot", "first")
            self.assertEqual(client.write(b"file", b"next"), nfs.OK)
        self.fill_in("Copy first", "duplicate")
        self.see("duplicate", "h1")
        self.see(f"Copied from {source}")
        self.see("mount -t nfs4")
        with self.mount(json.loads(self.dev.run("mount-target", "list", "duplicate", "--json").stdout)[0]) as client:
            dev.wait(lambda: client.read(b"file", 4) == b"past")
        self.inject("COMPLETED", Status="PAUSED", PercentDone=40, StatusMessage="<i>full")
        self.see("Copying: 40%")
        self.see("The copy is paused: <i>full")

    def test_deletion_protection_shows_in_the_audit_log(self):
        self.open_new("protected", "Tags")
        self.press("Protect")
        self.press("Turn on", "dialog")
        self.see("deletion protection", ".facts")
        self.assertFalse(self.browser.find_element(By.XPATH, "//button[normalize-space()='Delete']").is_enabled())
        self.press("Unprotect")
        self.press("Turn off", "dialog")
        self.gone("deletion protection")
        self.click("//nav[@aria-label='Pages']/a[.='Audit log']")
        self.see("PutDeletionProtection", "[aria-label='Events']")
        self.browser.find_element(By.ID, "resource").send_keys("no-such-name" + Keys.ENTER)
        self.see("No events.")

    def test_a_restriction_is_told_and_its_command_audited(self):
        self.open_new("restricted", "Tags")
        self.dev.run("fs", "update", "restricted", "--allow", "10.0.1.0/24", "--read-only")
        self.dev.run("notices", "set", "--webhook", "file:///secret-4711")
        self.open_tab("Overview")
        self.see("Clients in 10.0.1.0/24 can mount it read-only, also as root.")
        self.click("//nav[@aria-label='Pages']/a[.='Audit log']")
        self.see("allow=10.0.1.0/24", "[aria-label='Events']")
        self.see("webhook=(hidden)", "[aria-label='Events']")
        self.assertNotIn("secret-4711", self.browser.page_source)

    def test_the_audit_log_fits_a_laptop(self):
        self.addCleanup(self.browser.set_window_rect, **self.browser.get_window_rect())
        self.browser.set_window_size(1280, 900)
        self.dev.run("fs", "create", "audited")
        self.dev.run("fs", "delete", "no-such-name")
        self.sign_in()
        self.click("//nav[@aria-label='Pages']/a[.='Audit log']")
        self.see("creationToken=", "[aria-label='Events']")
        table = self.browser.find_element(By.CLASS_NAME, "whole-words")
        self.assertEqual(table.get_property("scrollWidth"), table.get_property("clientWidth"))
        self.assertEqual(len({each.rect["height"] for each in table.find_elements(By.XPATH, ".//code[contains(., 'creationToken=') "
                                                                                           "or contains(., 'name=audited')]")}), 1)

    def test_a_lock_is_found_and_its_holder_evicted(self):
        _, target = self.open_new("locked", "Locks")
        self.see("No client has a lease.")
        holder = Client((target["IpAddress"], self.dev.nfs_port))
        holder.lock(*holder.open(holder.mount(), "<i>held\u202e"))
        self.browser.find_element(By.ID, "locked-file").send_keys("/<i>held\u202e" + Keys.ENTER)
        self.see(r"/<i>held\u202e lock for write, bytes 0 to 99", "[aria-label='Locks and open files']")
        self.fill_in("Evict")
        self.see("Nothing is held.")
        self.assert_quiet()

    def test_the_file_audit_log_is_searched_by_path(self):
        _, target = self.open_new("watched", "File audit")
        self.press("Start recording")
        self.press("Turn on", "dialog")
        self.see("Recording, up to 64 MiB.")
        names = (f"<i>\u202e{number}".encode() for number in range(10**6))

        def is_recorded():
            with self.mount(target) as client:
                self.assertEqual(client.write(next(names), b""), nfs.OK)
            return "create" in self.dev.run("fs", "audit", "watched").stdout
        dev.wait(is_recorded)
        self.browser.find_element(By.ID, "path").send_keys("/" + Keys.ENTER)
        self.see(r"/<i>\u202e", "[aria-label='File events']")
        self.browser.find_element(By.ID, "path").send_keys("other" + Keys.ENTER)
        self.see("No events.")

    def test_backups_outlive_their_file_system(self):
        _, target = self.open_new("archived", "Backups")
        with self.mount(target) as client:
            self.assertEqual(client.write(b"file", bytes(2048)), nfs.OK)
        self.fill_in("Back up now")
        self.see("2.0 KiB", "[aria-label='Recovery points']")
        self.inject("COMPLETED", Status="PARTIAL", LostFileCount=3, LostFiles=["/<i>lost"])
        self.click("//summary[.='3 incomplete files']")
        self.see("/<i>lost\nand 2 more", "[aria-label='Recovery points']")
        self.inject("COMPLETED", Status="PARTIAL", Damaged=True, StatusMessage="a pack is missing")
        self.see("damaged\na pack is missing", "[aria-label='Recovery points']")
        self.inject("COMPLETED")
        self.assertEqual(self.dev.run("fs", "delete", "archived", "--mounted").returncode, 0)
        self.click("//nav[@aria-label='Pages']/a[.='Backups']")
        self.click("//a[.='archived']")
        self.fill_in("Restore")
        self.see(":/", "[aria-label='Recent jobs'] a")
        self.fill_in("Delete")
        self.see("No recovery points")
        self.click("//section[@aria-label='Recent jobs']//a")
        self.open_tab("Backups")
        self.fill_in("Turn on daily backups")
        self.see("Daily backups are on")

    def test_a_file_is_found_in_a_backup_and_restored(self):
        _, target = self.open_new("browsed", "Backups")
        self.click("//nav[@aria-label='Pages']/a[.='Backups']")
        self.click("//section[@aria-label='Without a backup']//a[.='browsed']")
        client = Client((target["IpAddress"], self.dev.nfs_port))
        folder = client.mkdir(client.mount(), "<b>100% #ä")
        client.put(folder, "Report [1].pdf", bytes(2048))
        for number in range(200):
            client.symlink(folder, f"link-{number}", "nowhere")
        self.fill_in("Back up now")
        self.click("//a[.='Browse']")
        self.click("//a[.='<b>100% #ä/']")
        self.press("Show more")
        self.see("link-199 → nowhere", "[aria-label='Files']")
        self.click("//nav[@aria-label='Path']/a[.='Root']")
        self.gone("link-199")
        self.click("//input[@type='search']")
        self.type("report [1]" + Keys.ENTER)
        self.fill_in("Restore /<b>100% #ä/Report [1].pdf")
        self.see(":/aws-backup-restore", "[aria-label='Recent jobs'] a")
        self.click("//nav[@aria-label='Pages']/a[.='Backups']")
        self.see("fs-", "[aria-label='Without a backup']")
        self.assertFalse(self.browser.find_elements(By.CSS_SELECTOR, f"[aria-label='Without a backup'] [href*='{target['FileSystemId']}']"))

    def test_replication(self):
        self.open_new("mirrored", "Replication")
        self.fill_in("Replicate")
        self.see("ago)", "[data-label='Last sync']")
        self.click("//td[@data-label='Destination']/a")
        self.see("read-only replica")
        self.inject("ENABLED", Status="PAUSED", Partial={"LostFileCount": 1, "LostFiles": ["/lost"]})
        self.see("paused, partial\n1 incomplete file")
        self.press("Resume the replication")
        self.press("Resume", "dialog")
        self.see("The replication is not paused", "dialog")
        self.press("Cancel")
        self.fill_in("End or fail over")
        self.gone("read-only replica")
        self.see("Not replicated")

    def test_quotas(self):
        _, target = self.open_new("rationed", "Quotas")
        self.fill_in("Set quota", "", "/", "1.5", "2")
        self.see("of 1.5 GiB")
        self.see("active")
        with self.mount(target) as client:
            self.assertEqual([client.write(name, b"x") for name in (b"a", b"b")], [nfs.OK, 69])  # NFS4ERR_DQUOT
        self.see("2 of 2")
        self.fill_in("Edit the quota of the file system", "", "5")
        self.see("2 of 5")
        self.fill_in("Delete the quota of the file system")
        self.see("No quotas")
        self.assert_quiet(but=r"quotas\?Directory=.* status of 404")  # the form asks for the quota in force

    def test_default_quotas(self):
        _, target = self.open_new("homes", "Quotas")
        with self.mount(target) as client:
            self.assertEqual({client.mkdir(b"home%d" % number) for number in range(101)}, {nfs.OK})
            self.assertEqual(client.write(b"home100/file", b"x"), nfs.OK)
        self.fill_in("Set quota", "Each", "/", "", "9")
        self.see("The 100 fullest of 101")
        self.see("2 of 9", "tbody tr:nth-child(2)")
        self.fill_in("Override the quota of /home100", "", "4")
        self.see("2 of 4")
        self.press("List all")
        self.press("Next page")
        self.press("Fullest")
        self.fill_in("Delete the quota of each directory in /")
        self.gone("1 of 9")
        self.see("2 of 4")
        self.assert_quiet(but=r"quotas\?Directory=.* status of 404")

    def test_tags(self):
        made, _ = self.open_new("tagged", "Tags")
        self.fill_in("Add tag", "cost centre+ä", "a/b")
        self.assertIn({"Key": "cost centre+ä", "Value": "a/b"}, self.dev.client("efs").describe_tags(FileSystemId=made)["Tags"])
        self.fill_in("Edit tag Name", Keys.END + "-again")
        self.see("tagged-again", "h1")
        self.fill_in("Remove tag cost centre+ä")
        self.gone("a/b")
        self.assert_quiet()

    def test_policy(self):
        _, target = self.open_new("guarded", "Policy")
        self.open_dialog("Edit policy")
        self.click("//textarea")
        self.type(Keys.CONTROL + "a" + Keys.NULL + "{,}")
        self.press("Save", "dialog")
        self.see("line 1, column 2", "dialog .problem")
        self.press("Cancel")
        self.open_dialog("Change restrictions")
        self.tick("Enforce read-only access")
        self.press("Save", "dialog")
        self.see("ClientMount", "pre")
        with self.mount(target) as client:
            dev.wait(lambda: client.write(b"file", b"x") != nfs.OK)
            self.fill_in("Delete the policy")
            self.see("No policy")
            dev.wait(lambda: client.write(b"file", b"x") == nfs.OK)

    def test_security_groups(self):
        _, target = self.open_new("fenced", "Security groups")
        self.fill_in("Create group", "office")
        self.fill_in("Add rule to office", "10.9.0.0/16")
        self.see("tcp 2049 from 10.9.0.0/16")
        self.fill_in("Members of office", "10.9.0.1, 10.9.1.0/24")
        self.open_dialog(f"Change the groups of {target['IpAddress']}")
        self.tick("office")
        self.tick("default")
        self.submit()
        group, = self.dev.client("efs").describe_mount_target_security_groups(MountTargetId=target["MountTargetId"])["SecurityGroups"]
        self.assertIn("10.9.1.0/24", self.dev.run("security-group", "members", group).stdout)
        self.fill_in("Remove the rule for 10.9.0.0/16")
        self.gone("10.9.0.0/16")
        self.assert_quiet()
        self.press("Delete the group office")
        self.press("Delete", "dialog")
        self.see(group, "dialog .problem")  # it is in use

    def test_life_of_a_file_system(self):
        self.sign_in()
        self.press("Create file system")
        self.type("photos")
        self.press("Create", "dialog")
        self.see("photos", "h1")
        for zone in ("az-a", "az-b", "az-c"):
            self.see("mount -t nfs4 ", f".zone-line:nth-child({ord(zone[-1]) - ord('a') + 1})")
            self.assertRegex(self.command_in(zone), rf"port={self.dev.nfs_port}.* 127\.\d+\.\d+\.\d+:/ /mnt/efs/[\w-]+$")
        self.see("encrypted", ".facts")
        self.assertTrue(json.loads(self.dev.run("fs", "describe", "photos", "--json").stdout)["Encrypted"])
        self.see(re.search(r"^dns +(\S+)", self.dev.run("fs", "describe", "photos").stdout, re.MULTILINE)[1])
        self.press("Copy the command for az-b")
        self.see("Copied", ".zone-line")
        address = re.search(r"(\S+):/ /mnt/efs/[\w-]+$", self.command_in("az-b")).group(1)
        with socket.create_connection((address, self.dev.nfs_port), timeout=10):
            pass
        self.click("//label[normalize-space()='TLS']")
        self.see(f",X-mount.mkdir,xprtsec=tls {address}:/ /mnt")

        self.press("Create access point")
        self.type("ann" + Keys.TAB)
        self.type(Keys.END + "home/ann" + Keys.TAB)
        self.type("1001" + Keys.ENTER)
        self.see("as user 1001, group 1001", ".rows")
        self.see("accesspoint=fsap-", ".rows")
        self.see("-o tls,stunnel,", ".rows")
        self.press("Delete the access point ann")
        self.press("Delete", "dialog")
        self.see("None. An access point")

        self.assertIn("off until you set a store", self.dev.run("fs", "describe", "photos").stdout)
        self.press("Delete", ".title")
        self.type("photo")
        self.assertFalse(self.browser.find_element(By.CSS_SELECTOR, "dialog [type=submit]").is_enabled())
        self.type("s" + Keys.ENTER)
        self.see("File systems", "h1")
        self.gone("photos")
        self.assert_quiet()

    def test_throughput_and_life_cycle_in_one_zone(self):
        self.sign_in()
        self.press("Create file system")
        self.choose("zone", "One Zone, in az-b")
        self.see("is lost if that zone's disks are lost", "dialog")
        self.choose("mode", "Bursting")
        self.press("Create", "dialog")
        self.see("One Zone, in az-b", ".facts")
        self.see("2.1 TiB", ".figure")
        self.see("mount -t nfs4 ", ".zone-line:only-child")
        with self.dev.load(re.search(r"(\S+):/ /mnt/efs/[\w-]+$", self.command_in("az-b")).group(1)):
            self.open_dialog("Change mode")
            self.choose("mode", "Provisioned")
            self.browser.find_element(By.ID, "mibps").send_keys("120.25" + Keys.ENTER)
            self.see("120 MiB/s", ".figure")
            self.open_dialog("Change life cycle")
            self.choose("IAAfterDays", "After 30 days without access")
            self.press("Save", "dialog")
            self.see("Files move to Infrequent Access after 30 days")
            self.see("127.", "[aria-labelledby=top] tbody th")
            self.see("bench", "[aria-labelledby=top] tbody th")
        self.assert_quiet()

    def test_the_end_of_credits_and_the_life_cycles_progress_are_told(self):
        """Spending credits takes hours, so numbers of the server's answers are replaced on their way to the page."""
        made = self.dev.run("fs", "create", "spending", "--throughput-mode", "bursting").stdout
        self.addCleanup(self.dev.run, "fs", "delete", "spending", "--mounted")
        self.sign_in()
        self.see("spending", "tbody")
        with self.dev.load(re.search(r"(\S+):/ ", made)[1]):
            self.browser.execute_script(REPLACE_NUMBERS)
            self.browser.execute_script("numbers = arguments[0]", {"CreditSecondsLeft": 5 * 3600, "MovingFiles": 3})
            self.browser.find_element(By.LINK_TEXT, "spending").click()
            self.see("end in 5 h at the present load. Without them clients get 1.0 MiB/s")
        self.see("moving 3 files")
        self.browser.execute_script("numbers = arguments[0]", {"CreditSecondsLeft": 0, "OverdueHours": 2, "UnindexedObjects": 9})
        for text in "used up", "2 hours behind the policy", "up to 9 objects not looked at yet":
            self.see(text)
        self.browser.execute_script("numbers = arguments[0]", {"CreditSecondsLeft": 7 * 3600, "PercentThrottled": 40})
        self.see("A throughput limit delayed 40% of the requests")
        self.gone("Burst credits are")
        self.gone("Burst credits end")

    def test_ten_thousand_file_systems_are_listed_with_bounded_work(self):
        """Creating them takes long, so the server's lists are extended on their way to the page."""
        self.browser.execute_script(EXTEND_LISTS)
        self.sign_in()
        self.see("Show all 10,000", "main > button")
        rows = "return [...document.querySelectorAll('tbody tr')].map((row) => row.cells[3].textContent.trim())"
        dev.wait(lambda: self.browser.execute_script(rows) == ["2"] * 500)
        self.assertLessEqual(self.browser.execute_script("return mostReadsInATask"), 2 * 5_000)
        self.assertIn(50_000, self.browser.execute_script("return pauses"))
        self.browser.find_element(By.CSS_SELECTOR, ".search").send_keys("many-999")
        dev.wait(lambda: self.browser.execute_script(rows) == ["0"] * 10)
        self.browser.find_element(By.CSS_SELECTOR, ".search").send_keys(Keys.BACKSPACE * 2)
        self.press("Show all 1,000")
        dev.wait(lambda: len(self.browser.execute_script(rows)) == 1_000)
        self.browser.execute_script("location.hash = '#/backups'")
        self.see("Show all 10,000", "section > button")

    def test_a_disabled_key_is_told(self):
        kms, efs = self.dev.client("kms"), self.dev.client("efs")
        key = kms.create_key()["KeyMetadata"]["KeyId"]
        made = efs.create_file_system(CreationToken="locked", Encrypted=True, KmsKeyId=key)["FileSystemId"]
        dev.wait(lambda: efs.describe_file_systems(FileSystemId=made)["FileSystems"][0]["LifeCycleState"] == "available")
        kms.disable_key(KeyId=key)
        self.sign_in()
        self.see("File systems")
        self.browser.execute_script(f"location.hash = '#/file-systems/{made}'")
        self.see(f"its key {key} is disabled")
        kms.enable_key(KeyId=key)
        self.gone("is disabled")

    def test_a_source_group_without_members_is_reported(self):
        ec2, efs = self.dev.client("ec2"), self.dev.client("efs")
        group = ec2.create_security_group(GroupName="peers", Description="d")["GroupId"]
        ec2.authorize_security_group_ingress(GroupId=group, IpPermissions=[
            {"IpProtocol": "-1", "UserIdGroupPairs": [{"GroupId": group}]}])
        made = efs.create_file_system(CreationToken="grouped")["FileSystemId"]
        dev.wait(lambda: efs.describe_file_systems(FileSystemId=made)["FileSystems"][0]["LifeCycleState"] == "available")
        efs.create_mount_target(FileSystemId=made, SecurityGroups=[group], SubnetId=ec2.describe_subnets()["Subnets"][0]["SubnetId"])
        self.sign_in()
        self.see("File systems")
        self.browser.execute_script(f"location.hash = '#/file-systems/{made}'")
        self.see(f"{group} has no members")
        self.see("encrypted", ".facts")
        self.dev.run("security-group", "members", group, "--set", "127.0.0.1")
        self.gone("has no members")

    def test_zones_are_shown(self):
        self.sign_in()
        self.see("File systems", "h1")
        self.browser.find_element(By.PARTIAL_LINK_TEXT, "Cluster").click()
        for zone in ("az-a", "az-b", "az-c"):
            self.see(zone, ".zone-card")
        self.see("in service", ".zone-card")
        self.see("the probe took", ".zone-card")
        self.see("Repair: nothing to repair")
        self.see("fills first", "[aria-label='Storage']")
        self.see("az-c/metadata metadata/3", "[aria-label='Disks']")
        self.assertEqual(len(self.browser.find_elements(By.CSS_SELECTOR, "[aria-label='Disks'] meter")), 9)
        self.see("Healthy", ".verdict")
        self.see("Data: at risk. All copies are on one host.", ".verdict")
        self.see("openefs cluster backup-keys", ".verdict")
        self.see("127.0.0.1", "[aria-label='Hosts'] th")
        self.assert_quiet()

    def test_a_bucket_is_shown_only_if_there_is_one(self):
        """A bucket needs an S3 server, so it is put into the server's answer on its way to the page."""
        self.sign_in()
        self.see("File systems", "h1")
        self.browser.find_element(By.PARTIAL_LINK_TEXT, "Cluster").click()
        self.see("fills first", "[aria-label='Storage']")
        self.assertEqual(self.browser.find_elements(By.CSS_SELECTOR, "[aria-label='Bucket']"), [])
        bucket = {"url": "s3://cold/<i>prod</i>", "endpoint": "https://s3\u202e.test", "usable": True, "stored_bytes": 3 << 30,
                  "unused_bytes": 5 << 20, "listed_ms": 0, "damaged_objects": 0, "deletes_objects": True, "since_ms": 1_781_524_800_000,
                  "requests": {"get": 1234, "put": 56, "list": 7, "delete": 8}, "downloaded_bytes": 2 << 20, "uploaded_bytes": 4 << 30,
                  "draining": False, "drain_left_bytes": 0}
        self.browser.execute_script(REPLACE_NUMBERS)
        self.browser.execute_script("numbers = arguments[0]", {"bucket": bucket})
        self.see("3.0 GiB in s3://cold/<i>prod</i> at https://s3\\u202e.test, of which 5.0 MiB await deletion.", "[aria-label='Bucket']")
        self.see("2026: 2.0 MiB downloaded, 4.0 GiB uploaded; 1,234 GET, 56 PUT, 7 LIST, 8 DELETE", "[aria-label='Bucket']")
        self.assertEqual(self.browser.find_elements(By.CSS_SELECTOR, "[aria-label='Bucket'] :is(i, .state)"), [])
        bucket |= {"usable": False, "damaged_objects": 2, "deletes_objects": False, "draining": True, "drain_left_bytes": 1 << 30}
        self.browser.execute_script("numbers = arguments[0]", {"bucket": bucket})
        for text in "Draining to the disks: 1.0 GiB left", "Requests to the bucket fail", "2 objects missing", "are not deleted":
            self.see(text, "[aria-label='Bucket']")
        self.browser.execute_script("numbers = {}")
        self.gone("await deletion")
        self.assert_quiet()

    def test_wrong_keys_are_told_apart(self):
        identity, _ = self.key
        self.sign_in((identity, "wrong"))
        self.see("The secret does not belong to this access key.", "[role=alert]")
        self.browser.refresh()
        self.sign_in(("AKIANOBODY", "wrong"))
        self.see("There is no access key with this id", "[role=alert]")

    def test_a_loaded_page_stays_signed_in_and_forgets_the_key_when_asked(self):
        self.sign_in()
        self.see("File systems", "h1")
        self.browser.refresh()
        self.see("File systems", "h1")
        self.press("Sign out")
        self.see("Access key ID")
        self.assertEqual(self.browser.execute_script("return sessionStorage.length"), 0)

    def test_files_are_asked_for_again_after_an_upgrade_only(self):
        first = urllib.request.urlopen(self.dev.console_url + "main.js")
        self.assertEqual(first.headers["Cache-Control"], "no-cache")
        self.assertIn("default-src 'none'", first.headers["Content-Security-Policy"])
        again = urllib.request.Request(self.dev.console_url + "main.js", headers={"If-None-Match": first.headers["ETag"]})
        with self.assertRaises(urllib.error.HTTPError) as caught:
            urllib.request.urlopen(again)
        self.assertEqual(caught.exception.code, 304)

    def test_signatures(self):
        """Vectors of AWS's own test suite, and one of RFC 4231."""
        said = self.browser.execute_async_script(SIGNATURES)
        self.assertEqual(said["hmac"], "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843")
        self.assertEqual(said["vanilla"], "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31")
        self.assertEqual(said["query"], "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500")
        self.assertEqual(said["encoded"], "a%2Bb=%C3%A4%20%21%27%28%29%2A&b=~")


# Only members that the server has sent get the values in `numbers`.
REPLACE_NUMBERS = """
window.numbers = {};
Response.prototype.json = async function () {
  return JSON.parse(await this.text(), (name, value) => window.numbers[name] ?? value);
};
"""

SIGNATURES = """
const done = arguments[arguments.length - 1];
(async () => {
  const { authorization, encodeQuery } = await import('/console/signature.js');
  const { default: sha256 } = await import('/console/vendor/sha256.js');
  const key = { id: 'AKIDEXAMPLE', secret: 'wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY' };
  const headers = { host: 'example.amazonaws.com', 'x-amz-date': '20150830T123600Z' };
  const sign = (query) =>
    authorization({ method: 'GET', path: '/', query, headers, body: '' }, key, 'us-east-1', 'service').split('Signature=')[1];
  done({
    hmac: sha256.hmac('Jefe', 'what do ya want for nothing?'),
    vanilla: sign({}),
    query: sign({ Param2: 'value2', Param1: 'value1' }),
    encoded: encodeQuery({ b: '~', 'a+b': "ä !'()*" }),
  });
})();
"""


if __name__ == "__main__":
    dev.run_tests()
