"""The console in headless Chromium before `openefs dev`, and what a person does there."""

import json
import os
import re
import shutil
import tempfile
import unittest

import dev
import nfs

try:
    from selenium import webdriver
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.by import By
    from selenium.webdriver.common.keys import Keys
    from selenium.webdriver.support.ui import Select, WebDriverWait
except ImportError:
    dev.skip("python3-selenium is not installed")
CHROMIUM, DRIVER = shutil.which("chromium"), shutil.which("chromedriver")
if not (CHROMIUM and DRIVER):
    dev.skip("chromium or chromium-driver is not installed")

POLL_S = 0.1
FLAGS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync")


def start_browser(directory):
    options = webdriver.ChromeOptions()
    options.binary_location = CHROMIUM
    for flag in FLAGS + (("--no-sandbox",) if os.getuid() == 0 else ()):
        options.add_argument(flag)
    options.add_argument("--user-data-dir=" + os.path.join(directory, "browser"))
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return webdriver.Chrome(service=Service(DRIVER), options=options)


class BrowserTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.mkdtemp(prefix="openefs-console-test-")
        cls.dev = dev.Dev()
        cls.key = (cls.dev.environment["AWS_ACCESS_KEY_ID"], cls.dev.environment["AWS_SECRET_ACCESS_KEY"])
        cls.browser = start_browser(cls.directory)
        cls.browser.set_script_timeout(dev.PATIENCE_S)

    @classmethod
    def tearDownClass(cls):
        cls.browser.quit()
        cls.dev.stop()
        shutil.rmtree(cls.directory, ignore_errors=True)

    def setUp(self):
        # The console itself would sign in with the last test's key, and might store it again after it is cleared.
        self.browser.get(self.dev.console_url + "main.js")
        self.browser.execute_script("sessionStorage.clear()")
        self.browser.get(self.dev.console_url)
        self.browser.get_log("browser")  # what the test before has brought about

    # ---- What a person does

    def until(self, look, otherwise):
        return WebDriverWait(self.browser, dev.PATIENCE_S, POLL_S, ignored_exceptions=[Exception]).until(look, otherwise)

    def see(self, text, inside="body"):
        """Waits until the text can be read somewhere in that element."""
        def look(browser):
            return any(text in found.text for found in browser.find_elements(By.CSS_SELECTOR, inside))
        self.until(look, f"nowhere in {inside}: {text}")

    def gone(self, text):
        self.until(lambda browser: text not in browser.find_element(By.TAG_NAME, "main").text, f"still there: {text}")

    def press(self, label, inside="body"):
        """The button with these words, for those who see it or for those who hear it."""
        def click(browser):
            for button in browser.find_elements(By.CSS_SELECTOR, f"{inside} button"):
                if label in (button.text, button.get_attribute("aria-label")) and button.is_enabled():
                    button.click()
                    return True
            return False
        self.until(click, f"no button {label}")

    def type(self, text):
        """Into whatever has the keyboard."""
        self.browser.switch_to.active_element.send_keys(text)

    def choose(self, field, words):
        Select(self.browser.find_element(By.ID, field)).select_by_visible_text(words)

    def sign_in(self, key=None):
        identity, secret = key or self.key
        self.see("Access key ID")
        self.type(identity + Keys.TAB)
        self.type(secret + Keys.ENTER)

    def command_in(self, zone):
        """The zone's first command, or "" while it has none. One script, because the page redraws itself."""
        return self.browser.execute_script("""
            const line = [...document.querySelectorAll(".zone-line")].find(each => each.innerText.startsWith(arguments[0]));
            return line?.querySelector("code")?.innerText ?? "";""", zone)

    def click(self, path):
        self.until(lambda browser: browser.find_element(By.XPATH, path).click() is None, f"nothing at {path}")

    def tick(self, label):
        self.click(f"//dialog//label[normalize-space()='{label}']")

    def open_tab(self, label):
        self.click(f"//nav[@class='tabs']/a[normalize-space()='{label}']")

    def open_dialog(self, button):
        self.press(button)
        self.await_form()

    def await_form(self):
        self.until(lambda browser: browser.execute_script("""
            const text = document.querySelector("dialog[open]")?.innerText;
            return text && !text.includes("Reading the settings");"""), "no form")

    def fill_in(self, button, *texts):
        """Opens a dialog, types into its fields and submits it."""
        self.open_dialog(button)
        self.type(Keys.TAB.join(texts))
        self.submit()

    def submit(self):
        self.click("//dialog//button[@type='submit' and not(@disabled)]")
        self.until(lambda browser: not browser.find_elements(By.CSS_SELECTOR, "dialog:not(:has(.problem))"), "the dialog is still busy")
        self.assertEqual([open_one.text for open_one in self.browser.find_elements(By.TAG_NAME, "dialog")], [])

    def open_new(self, name, tab):
        """Returns the id of a new file system and its first mount target."""
        taken = [each.get("Name") for each in self.dev.client("efs").describe_file_systems()["FileSystems"]]
        self.assertNotIn(name, taken, "the link below would lead to another test's file system")
        made = json.loads(self.dev.run("fs", "create", name, "--json").stdout)
        self.sign_in()
        self.click(f"//a[normalize-space()='{name}']")
        self.open_tab(tab)
        return made["FileSystemId"], made["MountTargets"][0]

    def mount(self, target):
        return nfs.mount(target["IpAddress"], self.dev.nfs_port)

    def inject(self, state, **members):
        """Adds members to what the API says about anything in this state, for faults that take long to bring about."""
        self.browser.execute_script("""
            const [state, members] = arguments;
            Response.prototype.json = async function () {
              return JSON.parse(await this.text(), (_, value) => value?.Status === state ? {...value, ...members} : value);
            };""", state, members)

    def assert_quiet(self, but=None):
        """Nothing was refused by the page's own policy, and no script has failed. `but` matches expected messages."""
        messages = [entry["message"] for entry in self.browser.get_log("browser")]
        self.assertEqual([message for message in messages if not (but and re.search(but, message))], [])
