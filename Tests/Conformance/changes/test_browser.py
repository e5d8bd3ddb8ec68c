"""Finding and undoing a delete in the dashboard, with Chromium."""

import json
import shutil

from dashboard.browser import Browser
from servers import wait_for
from support import ChangeTest, output, token


class Dashboard(ChangeTest):
    def test_a_delete_is_found_and_undone_on_another_node(self):
        if not shutil.which("chromium"):
            self.skipTest("chromium is not installed")
        secret = self.directory() / "secret"
        secret.write_text("a secret of more than thirty-two bytes")
        nodes = first, second, third = self.cluster(3, "--auth", "jwt", "--jwt-secret-file", secret, persistent=True)
        ada, bob = (token(secret, "default", "--subject", name) for name in ("ada", "bob"))
        for address in ("10.0.0.1:80", "10.0.0.2:80"):
            output(first, "add", "billing", address, "--lease", "never", "--token", bob)
        wait_for(lambda: len(third.addresses("billing")) == 2, "the service has replicated")
        output(third, "delete", "billing", "--token", ada)
        third.stop()
        third.start("--node", "n3")
        wait_for(lambda: not any(node.addresses("billing") for node in nodes), "the delete has replicated")

        browser = Browser()
        self.addCleanup(browser.close)
        page = browser.open(width=390)

        def click(selector):
            loads = page.loads
            page.run(f"document.querySelector('{selector}').click()")
            page.await_load(loads)

        def expect(selector, *texts):
            element = f"document.querySelector('{selector}')?.innerText"
            has_texts = f"{json.dumps(texts)}.every((text) => {element}?.includes(text))"
            self.assertTrue(page.wait(has_texts, 30), page.run(element))
            self.assertLessEqual(page.run("document.documentElement.scrollWidth"), 390)

        page.go(f"http://{second.http}/ui/changes")
        page.run(f"document.querySelector('input[name=token]').value = {json.dumps(bob)}")
        click("main button")
        expect("tbody tr", "deregistered", "ada at 127.0.0.1", "http on n3")
        click("td.undo a")
        expect("tbody", "will be restored")
        click("main button")
        expect("tbody tr", "undo of", "bob at 127.0.0.1", "dashboard on n2")
        wait_for(lambda: all(len(node.addresses("billing")) == 2 for node in nodes), "all nodes resolve it again")
