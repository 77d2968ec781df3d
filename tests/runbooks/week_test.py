#!/usr/bin/python3
"""The commands of docs/operators/week.md for 60 users of a Linux client, and the console's jobs on three hosts.

usage: week_test.py BUILD_DIRECTORY OPENEFS_BINARY [CLASS...]     OPENEFS_TRANSCRIPT=1 prints all output.
OPENEFS_SCREENSHOTS=DIRECTORY keeps pictures of the pages.
"""

import json
import os
import pathlib
import random
import re
import sys
import tempfile

import kit
from kit import lab, wait_for
from manual_commands_test import ManualCase, blocks, sections

sys.path.append(str(kit.ROOT / "tests/backup"))
import browser
import s3_servers
from browser import By, Keys

SYSTEM_BUNDLE = "/etc/ssl/certs/ca-certificates.crt"
PAGE = "operators/week.md"
USERS = ["ann", "bob", *(f"user{number}" for number in range(2, 60))]
UID = {name: 2000 + number for number, name in enumerate(USERS)}
SMALL = {"10G": "40M", "50G": "200M"}  # the hosts' disks have 2 GiB
FUNCTIONS = 'as() { setpriv --reuid $1 --regid 100 --clear-groups bash -ec "$2"; }; fails() { ! "$@"; }'


class Week(ManualCase):
    def answer(self, heading, names={}):
        self.unused.remove(heading)
        return self.run_all(self.host, blocks(PAGE, heading, SMALL | names))

    def work(self, script):
        return self.in_mount(self.host, "home", f"{FUNCTIONS}\n{script}")

    def await_notice(self, subject):
        wait_for(lambda: subject in self.subjects(), subject)

    def subjects(self):
        return [re.sub(r"^\[.*?\] ", "", each["Subject"]) for each in self.mail.received if "quota" in each["Subject"]]

    def test_a_week(self):
        self.host, _ = self.first_server()
        self.unused = {heading for heading, text in sections(PAGE).items() if "```sh" in text}
        self.paste(self.host, "; ".join(f"useradd -u {uid} -g 100 -M {name}" for name, uid in UID.items()) + "; openefs fs create home")
        self.work("mkdir users shared; head -c 6M /dev/urandom >shared/library")
        self.assertIn("monthly: next run", self.answer("Set up once"))

        self.work("\n".join(f"install -d -o {uid} -g 100 -m 700 users/{name}; fails ln shared/library users/{name}/\n"
                            f"as {uid} 'seq {100 * uid} >users/{name}/notes'" for name, uid in UID.items()) + """
            as 2000 'echo draft >users/ann/thesis.tex; head -c 35M /dev/urandom >users/ann/data'
            as 2001 'cd users/bob; for n in $(seq 12); do exec 3>temporary; rm temporary; head -c 8M /dev/zero >&3; sync; exec 3>&-; done'""")
        self.assertRegex(self.answer("Who causes the load?"), r"\nUSER .*\n2001 \(bob\) .*\n2000 \(ann\) ")
        owners = self.answer("Who uses the space?")
        self.assertEqual(sorted(re.findall(r"^2\d+ \((\w+)\)", owners, re.M)), sorted(USERS))
        self.assertRegex(owners, r"(?s)FILES\n2000 \(ann\) +36.2 MiB +4\n.*\n100 \(users\) .* 122\n")

        self.await_notice("1 quota is over 90% full: /users/ann in home.")
        self.paste(self.host, "openefs backup create home")
        self.work("fails as 2000 'echo final >>users/ann/thesis.tex; dd if=/dev/zero of=users/ann/more bs=256K count=40 oflag=sync'")
        self.await_notice("1 quota is full: /users/ann in home.")
        self.assertIn("1 quota is full: /users/ann in home.", self.paste(self.host, "openefs cluster status"))
        self.assertRegex(self.answer("Whose home is filling?"), r"SET BY\n/users/ann ")
        wait_for(lambda: self.subjects()[-1].startswith("Resolved"), "the end of the trouble")
        self.assertEqual(len(self.subjects()), 3, self.subjects())

        for _ in range(2):
            self.paste(self.host, "openefs backup create home")
        self.work("as 2000 'rm users/ann/thesis.tex'")
        self.paste(self.host, "openefs backup create home")
        self.assertRegex(self.answer("Did the backups run?"), r" home .* \d{4}-\d\d-\d\d \d\d:")
        self.unused.remove("Where is a lost file?")
        find, restore = blocks(PAGE, "Where is a lost file?")
        final, draft = re.findall(r"/users/ann/thesis.tex\n  in (\S+) of", self.paste(self.host, find))
        self.paste(self.host, restore.replace("RECOVERY_POINT", final))
        self.work("printf 'draft\\nfinal\\n' | cmp - aws-backup-restore_*/users/ann/thesis.tex")

        self.paste(self.host, "openefs quota set home --each-in /users --files 2")
        self.await_notice_of_all()
        self.assertEqual(self.unused, set())
        self.check_join()

    def await_notice_of_all(self):
        wait_for(lambda: len(self.subjects()) > 3, "a notice of the other homes")
        self.assertRegex("\n".join(self.subjects()[3:]), r"\A59 quotas are full: .* and 49 others in home.\Z")

    def check_join(self):
        """The store is a directory of the first host."""
        said = self.paste(self.host, "openefs cluster token create")
        self.assertIn("Backups go to /mnt/backup/openefs", said)
        joined = self.paste(self.boot("disk1"), f"echo {self.token(said)} | openefs cluster join --az az-b --disk /mnt/disk1")
        self.assertRegex(joined, r"(?s)\A(?!.*tart.*cannot reach).*cannot reach the backup store /mnt/backup/openefs")


class ConsoleOnThreeHosts(kit.Case, browser.BrowserTest):
    """Over HTTPS, through a link with 300 ms of delay that carries 2 Mbit/s."""

    @classmethod
    def setUpClass(cls):
        s3_servers.install_seaweedfs()

    @classmethod
    def tearDownClass(cls):
        """There is no `openefs dev` to stop."""

    def setUp(self):
        kit.Case.setUp(self)
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.hosts = self.three_hosts()
        self.host = self.hosts[0]
        self.await_healthy(self.host)

    def open_console(self):
        said = self.paste(self.host, "openefs access create admin")
        key = [re.search(rf"{name}=(\S+)", said)[1] for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")]
        self.browser = self.enterContext(browser.start_browser(self.directory))
        command = self.browser.execute_cdp_cmd
        command("Security.setIgnoreCertificateErrors", {"ignore": True})
        command("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(self.directory / "saved")})
        command("Network.enable", {})
        command("Network.emulateNetworkConditions", {"offline": False, "latency": 300, "downloadThroughput": 250_000, "uploadThroughput": 60_000})
        self.browser.get(f"https://{self.host.address}:2999/console/")
        self.sign_in(key)

    def look(self, name):
        """The page fits a desktop and a phone."""
        for width in 375, 1280:
            self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": 1500, "deviceScaleFactor": 1, "mobile": False})
            self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), width, name)
            if pictures := os.environ.get("OPENEFS_SCREENSHOTS"):
                self.browser.save_screenshot(f"{pictures}/{name}-{width}.png")

    def signal_control_node(self, name):
        self.host.run("systemctl", "kill", "--signal", name, "openefs-control")

    def set_store(self):
        self.scratch = self.directory
        server = s3_servers.SeaweedFs(self, address=lab.NET + ".0.1")
        server.create_bucket("backups").close()
        # As an operator's system has it: the private authority after all public ones.
        bundle = self.directory / "bundle"
        bundle.write_text(pathlib.Path(SYSTEM_BUNDLE).read_text() + pathlib.Path(server.certificate).read_text())
        self.host.copy(str(bundle), "/root/bundle")
        self.paste(self.host, "AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=secret openefs backup set-store s3://backups/prod "
                              f"--endpoint {server.endpoint} --ca-file bundle --recovery-key key")

    def test_the_jobs_of_the_console(self):
        self.set_store()
        data = random.Random(1).randbytes(120_000)
        files = self.create(self.host, "home")
        files.check()
        self.assertEqual(files.attempt(lambda client: client.write(b"report.pdf", data)), 0)
        self.paste(self.host, "openefs backup create home")
        self.open_console()

        self.click("//a[normalize-space()='home']")
        self.see("user 0", "[aria-labelledby=top] table:nth-of-type(2) tbody th")
        self.look("overview")
        targets = json.loads(self.paste(self.host, "openefs mount-target list home --json"))
        self.fill_in("Delete the mount target " + targets[2]["IpAddress"])
        self.assertEqual(len(json.loads(self.paste(self.host, "openefs mount-target list home --json"))), 2)

        self.open_tab("Owners")
        self.see("228 KiB", "[aria-label='Space by owner'] table")
        self.look("owners")
        self.browser.find_element(By.ID, "directory").send_keys("missing" + Keys.ENTER)
        self.see("has no directory '/missing'")

        self.open_tab("Backups")
        self.fill_in("Change the backup schedule", Keys.CONTROL + "a" + Keys.NULL + "02:30", "Europe/Berlin", "14", "8", "12")
        self.see("Daily backups run at 02:30 (Europe/Berlin). Each is kept for 14 days, Sunday's for 8 weeks")
        self.look("backups")
        self.click("//a[normalize-space()='Browse']")
        self.press("Download /report.pdf")
        self.see("Cancel at")
        self.look("download")
        saved = self.directory / "saved/report.pdf"
        wait_for(saved.exists, "the download")
        self.assertEqual(saved.read_bytes(), data)

        self.browser.execute_script("location.hash = '#/cluster'")
        self.see("Healthy", ".verdict")
        self.signal_control_node("STOP")
        self.see("The server does not answer. This page keeps trying.")
        self.see("Unknown", ".verdict")
        self.look("hung")
        self.signal_control_node("CONT")
        self.see("Healthy", ".verdict")


if __name__ == "__main__":
    kit.main()
