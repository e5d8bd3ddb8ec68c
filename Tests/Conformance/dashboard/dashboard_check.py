#!/usr/bin/env python3
"""The dashboard in a real Chromium, and without scripts by plain HTTP. Ends with `N passed, N failed`.

  dashboard_check.py --regdns BINARY --axe axe.min.js
"""
import argparse
import http.cookiejar
import http.server
import json
import os
import re
import signal
import subprocess
import tempfile
import threading
import time
import traceback
import urllib.parse
import urllib.request

from browser import Browser
from server import Server, eventually

EVIL = "<script>alert(1)</script>\"'><img src=x onerror=alert(1)>"
CASES = []


def case(function):
    CASES.append(function)
    return function


def row(name):
    return "document.querySelector('tr[data-key=%s]')" % json.dumps(name).replace("'", "\\'")


@case
def a_registration_appears_without_reload(world):
    page, server = world.page("/ui/"), world.server
    page.run("window.isSame = true")
    took = []
    # A machine that is busy with something else may be late once. With more to do than it can it is slower.
    bound = max(1, os.getloadavg()[0] / os.cpu_count())
    while len(took) < 3 and min(took, default=bound) >= bound:
        name, start = "appears%d" % len(took), time.monotonic()
        server.register(name)
        assert page.wait(row("default/" + name)), "the row does not appear"
        took.append(time.monotonic() - start)
    assert min(took) < bound, "rows appear after %s s" % took
    assert page.run("window.isSame"), "the page was loaded anew"
    assert page.run("document.querySelector('.feed li').textContent").find(name) > 0


@case
def a_lease_runs_out_and_the_row_goes(world):
    page = world.page("/ui/service?name=short")
    key = world.server.register("short", "10.0.0.9:80", ttl=4)
    bar = row(key) + "?.querySelector('progress')"
    assert page.wait(bar), "the row does not appear"
    assert page.wait(bar + "?.value < 3000"), "the bar stands still"
    assert page.wait("!" + row(key)), "the row stays"
    assert page.wait("document.querySelector('main').textContent.includes('no registered instances')")
    # Its end is told.
    page = world.page("/ui/changes")
    assert "expired" in page.run("document.querySelector('tbody tr').textContent")


@case
def heartbeats_fill_the_bar_again(world):
    key = world.server.register("beating", "10.0.0.8:80", ttl=60)
    page = world.page("/ui/service?name=beating")
    bar = row(key) + ".querySelector('progress').value"
    assert page.wait(bar + " < 56000")
    assert world.server.ask("PUT", "/api/v1/instances/%s/heartbeat" % key)[0] == 200
    assert page.wait(bar + " > 56000", 5), "the heartbeat does not show"


@case
def a_killed_member_changes_its_state(world):
    page = world.page("/ui/cluster")
    assert page.wait(row("n3") + "?.textContent.includes('alive')")
    assert page.run(row("n1") + ".textContent").find("this node") > 0
    world.others.pop().stop(signal.SIGKILL)
    assert page.wait("!%s.textContent.includes('alive')" % row("n3"), 20), "it stays alive"
    assert page.wait(shows("document.querySelector('.tiles')", "2 of 3 n3 is"))
    assert page.run("document.querySelector('tbody tr').dataset.key") == "n3"


@case
def the_resolve_box_equals_dig(world):
    for number in range(3):
        world.server.register("asked", "10.1.0.%d:8%d" % (number, number), tags=["blue"])
    port = world.server.places["dns"].rsplit(":", 1)[1]
    for name, kind in (("asked.skydns.local", "A"), ("asked.blue.skydns.local", "SRV"), ("nobody.skydns.local", "A")):
        told = subprocess.run(["dig", "@127.0.0.1", "-p", port, "+noall", "+answer", "+comments", name, kind],
                              capture_output=True, text=True, timeout=20, check=True).stdout
        records = sorted(" ".join([line.split()[0].rstrip("."), *line.split()[3:]]).rstrip(".")
                         for line in told.splitlines() if line and line[0] != ";")
        page = world.page("/ui/resolve")
        page.run("document.querySelector('input[name=name]').value = %s" % json.dumps(name))
        page.run("document.querySelector('select').value = %s" % json.dumps(kind))
        loads = page.loads
        page.run("document.querySelector('main form button').click()")
        page.await_load(loads)
        assert re.search(r"status: (\w+)", told)[1] in page.run("document.getElementById('outcome').textContent")
        shown = page.run("""[...(document.querySelector('table[aria-label=Answer]')?.tBodies[0].rows ?? [])].map(
            (row) => [0, 2, 3].map((cell) => row.cells[cell].textContent).join(' '))""")
        shown = sorted(re.sub(r"\.( |$)", r"\1", line) for line in shown)
        assert shown == sorted(re.sub(r"\.( |$)", r"\1", line) for line in records), "%s: %s" % (shown, records)
        assert page.run("document.getElementById('why').children.length"), "it does not say why"


@case
def users_text_stays_text(world):
    key = world.server.register(EVIL[:60], EVIL, tags=[EVIL], metadata={EVIL: EVIL}, text=EVIL, instance_id=EVIL)
    # A status of any text comes by etcd's API.
    value = json.dumps({"host": "10.0.0.3", "service": EVIL, "id": "e" + EVIL, "status": EVIL, "tags": [EVIL],
                        "endpoint": EVIL, "type": EVIL, "metadata": EVIL})
    status, _, text = world.server.ask(
        "PUT", "/v2/keys/skydns/local/skydns/evil/e", urllib.parse.urlencode({"value": value}).encode(),
        {"Content-Type": "application/x-www-form-urlencoded"})
    assert status == 201, text
    quote = urllib.parse.quote
    places = ["/ui/", "/ui/?q=" + quote(EVIL), "/ui/changes", "/ui/service?name=" + quote(EVIL[:60]),
              "/ui/service?name=" + quote(EVIL), "/ui/resolve?name=%s&type=%s" % (quote(EVIL), quote(EVIL))]
    places += ["/ui/%s?id=%s&to=gone" % (view, quote(one))
               for view in ("instance", "change") for one in (key, "e" + EVIL)]
    for place in places:
        page = world.page(place)
        page.run("new Promise((done) => setTimeout(done, 200))")
        assert page.run("document.querySelectorAll('img, script:not([src]), [onerror]').length") == 0, place
        assert "alert(1)" in page.run("document.documentElement.outerHTML"), place


@case
def filters_have_addresses(world):
    world.server.register("filtered", "10.0.0.4:80", tags=["rare"])
    page = world.page("/ui/")
    page.press("/", "Slash", "/")
    assert page.run("document.activeElement.name") == "q", "/ does not lead to the search"
    page.write("filter")
    assert page.wait("location.search === '?q=filter' && document.querySelectorAll('tbody tr').length === 1")
    assert page.wait(row("default/filtered"))
    assert page.run("document.activeElement.name") == "q" and page.run("document.activeElement.value") == "filter"
    loads = page.loads
    page.run(row("default/filtered") + ".querySelector('a').click()")
    page.await_load(loads)
    assert page.run("document.querySelector('h1').textContent") == "filtered"
    page.run("history.back()")
    assert page.wait("location.search === '?q=filter' && document.querySelectorAll('tbody tr').length === 1")


@case
def a_lost_connection_is_told_and_mended(world):
    page = world.page("/ui/")
    assert page.wait("document.getElementById('state').textContent === 'Live'")
    page.call("Network.emulateNetworkConditions", offline=True, latency=0, downloadThroughput=-1, uploadThroughput=-1)
    assert page.wait("document.getElementById('state').textContent.startsWith('Disconnected')"), "it is not told"
    world.server.register("meanwhile")
    page.call("Network.emulateNetworkConditions", offline=False, latency=0, downloadThroughput=-1, uploadThroughput=-1)
    assert page.wait(row("default/meanwhile")), "what has happened meanwhile is not there"
    assert page.wait("document.getElementById('state').textContent === 'Live'")
    page.errors.clear()


@case
def many_instances_come_in_parts(world):
    for number in range(130):
        world.server.register("many", "10.2.%d.1:80" % number, instance_id="m%03d" % number)
    page = world.page("/ui/service?name=many&sort=id&page=2")
    assert page.run("document.querySelectorAll('tbody tr').length") == 30
    assert "of 130" in page.run("document.querySelector('.pages').textContent")
    # One change touches one row.
    page.run("""window.touched = new Set(); new MutationObserver((all) => all.forEach((one) => {
        const row = one.target.parentElement?.closest('tbody tr');
        if (row && !one.target.parentElement.closest('td.lease')) touched.add(row.dataset.key);
    })).observe(document.querySelector('tbody'), {subtree: true, childList: true, characterData: true})""")
    world.server.register("many", "10.2.120.1:80", instance_id="m120", status="STARTING")
    assert page.wait(row("m120") + ".textContent.includes('STARTING')")
    assert page.run("[...touched]") == ["m120"]


@case
def endpoints_are_never_truncated(world):
    for endpoint in ("192.168.100.200:65535", "[2001:db8:1234:5678:9abc:def0:1234:5678]:8443"):
        world.server.register("wide", endpoint, tags=["blue"], metadata={"team": "payments"}, ttl=60)
    readable = """[...document.querySelectorAll('td.endpoint, .feed .what')].every((cell) =>
        cell.clientWidth >= 150 && [cell, ...cell.children].every((node) => node.scrollWidth <= cell.clientWidth))"""
    for place in ("/ui/service?name=wide", "/ui/changes", "/ui/"):
        page = world.page(place)
        for width in (390, 961, 1024, 1280):
            page.resize(width, 900)
            assert page.run(readable), "%s cuts an endpoint at %d px" % (place, width)
            assert page.run("document.documentElement.scrollWidth <= innerWidth"), (place, width)


@case
def ids_are_never_truncated(world):
    for key in ("_nomad-task-35bf992d-c9e9-c616-612e-7696a6cecc1b-server-checkout-http",
                "docker-prod-worker-03.eu-central-1:shop-checkout-1:8080", "W" * 16):
        world.server.register("long-ids", "10.4.0.1:80", instance_id=key, tags=["blue"], ttl=60)
    whole = """[...document.querySelectorAll('td.id')].every((cell) =>
        [cell, ...cell.children].every((node) => node.scrollWidth <= cell.clientWidth))"""
    for place in ("/ui/service?name=long-ids", "/ui/instances?q=long-ids", "/ui/changes?q=long-ids"):
        page = world.page(place)
        for width in (390, 961, 1024, 1280):
            page.resize(width, 900)
            assert page.run(whole), "%s cuts an ID at %d px" % (place, width)
            assert page.run("document.documentElement.scrollWidth <= innerWidth"), (place, width)
        assert page.run("document.querySelector('td.id').clientWidth") > 220, "%s has no room for IDs" % place


@case
def colours_have_enough_contrast(world):
    """What axe-core does not check: placeholders, symbols, chart lines, and text on a row that is highlighted."""
    world.server.register("contrast")
    for scheme in ("light", "dark"):
        page = world.page("/ui/", scheme=scheme)
        faint = page.run("""(() => {
            const probe = document.querySelector('tbody tr'), found = [];
            const rgb = (text) => text.match(/[\\d.]+/g).slice(0, 3).map(Number);
            const named = (name) => (probe.style.color = `var(--${name})`, getComputedStyle(probe).color);
            const light = (colour) => colour.map((part) => part / 255)
                .map((part) => part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4)
                .reduce((sum, part, index) => sum + part * [0.2126, 0.7152, 0.0722][index], 0.05);
            const check = (name, colour, opacity, ground, least) => {
                const back = rgb(ground);
                const front = rgb(colour).map((part, index) => part * opacity + back[index] * (1 - opacity));
                const ratio = Math.max(light(front) / light(back), light(back) / light(front));
                if (!(ratio >= least)) found.push(`${name} on ${ground}: ${ratio.toFixed(2)}`);
            };
            for (const [selector, part, property, least] of [['.search input', '::placeholder', 'color', 4.5],
                ['th:not([aria-sort]) a', '::after', 'color', 4.5], ['.chart .second', null, 'stroke', 3],
                ['.search input', null, 'borderTopColor', 3]]) {
                const style = getComputedStyle(document.querySelector(selector), part);
                check(selector, style[property], style.opacity, named('panel'), least);
            }
            probe.className = 'outage';
            const grounds = [getComputedStyle(probe).backgroundColor, ...['ground', 'panel', 'fill'].map(named)];
            for (const name of ['text', 'soft', 'link', 'good', 'fair', 'bad', 'maintenance']) {
                for (const ground of grounds) check(name, named(name), 1, ground, 4.5);
            }
            return found;
        })()""")
        assert not faint, "%s: %s" % (scheme, faint)


@case
def typing_a_tag_keeps_the_sort_order(world):
    for name in ("sorted-a", "sorted-B"):
        world.server.register(name, tags=["sortable"])
    page = world.page("/ui/?sort=name&order=desc")
    page.run("document.querySelector('input[name=tag]').focus()")
    page.write("sortable")
    names = "[...document.querySelectorAll('td.name')].map((cell) => cell.textContent).join()"
    assert page.wait(names + " === 'sorted-B,sorted-a'")
    loads = page.loads
    page.run("document.querySelector('th.name a').click()")
    page.await_load(loads)
    assert page.run(names) == "sorted-a,sorted-B"


@case
def a_stream_of_changes_is_followed(world):
    page = world.page("/ui/service?name=stream")
    start, number = time.monotonic(), 0
    while not page.run("document.querySelectorAll('tbody tr').length"):
        assert time.monotonic() - start < 10, "%d changes, and none is shown before they end" % number
        for _ in range(20):
            world.server.register("stream", "10.3.0.1:80", instance_id="s%d" % (number % 50), weight=number % 60000)
            number += 1


@case
def forms_work_by_script_and_keyboard(world):
    page = world.page("/ui/register")
    page.run("document.querySelector('input[name=service]').focus()")
    page.write("by-hand")
    page.press("Tab")
    page.write("10.0.0.5:80")
    loads = page.loads
    page.press("Enter", text="\r")
    page.await_load(loads)
    assert "Instance registered." in page.run("document.querySelector('main').textContent")
    loads = page.loads
    page.run("document.querySelector('a.danger').click()")
    page.await_load(loads)
    loads = page.loads
    page.run("document.querySelector('button.danger').click()")
    page.await_load(loads)
    assert "no registered instances" in page.run("document.querySelector('main').textContent")


def follow(page, text, within="document"):
    """Opens the link, or presses the button, with this text by keyboard."""
    loads = page.loads
    page.run("[...%s.querySelectorAll('a, button')].find((one) => one.textContent === %s).focus()"
             % (within, json.dumps(text)))
    page.press("Enter", text="\r")
    page.await_load(loads)


def shows(element, text):
    return "%s?.innerText.replace(/\\s+/g, ' ').includes(%s)" % (element, json.dumps(text))


class Backend(http.server.BaseHTTPRequestHandler):
    failing = set()

    def do_GET(self):
        is_failing = self.server.server_address[0] in self.failing
        self.send_response(503 if is_failing else 200)
        self.end_headers()
        self.wfile.write(b"<b>disk</b> full" if is_failing else b"ok")

    def log_message(self, *_):
        pass


@case
def an_operator_follows_an_incident(world):
    """A check fails, and the operator finds the cause, drains the host, and undrains it after the repair."""
    server, main = world.server, "document.querySelector('main')"
    backends = [http.server.ThreadingHTTPServer((host, 0), Backend) for host in ("127.0.0.21", "127.0.0.22")]
    for number, backend in enumerate(backends, 1):
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        server.register("shop", "%s:%d" % backend.server_address, instance_id="shop-%d" % number,
                        checks=[{"type": "http", "path": "/healthz", "interval": "500ms", "timeout": "10s"}])
    server.register("basket", "127.0.0.22:1", instance_id="basket-1")

    def resolves(service, *addresses):
        command = ["dig", "@127.0.0.1", "-p", server.places["dns"].rsplit(":", 1)[1], "+short", service + ".skydns.local"]
        return eventually(lambda: sorted(subprocess.check_output(command, text=True, timeout=20).split())
                          == list(addresses))

    resolves("shop", "127.0.0.21", "127.0.0.22")
    page = world.page("/ui/", width=1280)
    Backend.failing.add("127.0.0.22")
    assert page.wait(shows(row("default/shop"), "1 unhealthy 503 Service Unavailable")), "the list has no cause"
    follow(page, "shop", row("default/shop"))
    assert page.run(shows(main, "DNS returns 1 of 2 instances")) and page.run(shows(row("shop-1"), "In DNS"))
    assert page.run(shows(row("shop-2"), "Check failed 503 Service Unavailable <b>disk</b> full HTTP GET"))

    follow(page, "%s:%d" % backends[1].server_address)
    follow(page, "Drain host…")
    assert page.run(shows(main, "basket will have no healthy instance"))
    resolves("basket", "127.0.0.22")
    page.run("document.querySelector('input[name=reason]').focus()")
    page.write("new disk")
    follow(page, "Drain")
    assert page.run(shows(row("basket-1"), "Drained new disk"))
    resolves("basket")

    Backend.failing.clear()
    assert page.wait("!" + shows(row("shop-2"), "503")), "the drained instance does not show its recovery"
    resolves("shop", "127.0.0.21")
    follow(page, "Drains")
    follow(page, "Undrain…", row("default/drain/host/127.0.0.22"))
    follow(page, "Undrain")
    assert page.run(shows(row("shop-2"), "In DNS"))
    resolves("shop", "127.0.0.21", "127.0.0.22")

    page = world.page("/ui/changes?q=shop-2")
    events = page.run("[...document.querySelectorAll('td.verdict')].map((cell) => cell.innerText.split('\\n')[0])")
    assert events[::-1] == ["registered", "check passed", "check failed: 503 Service Unavailable", "drained: new disk",
                            "check passed", "undrained"], events


@case
def clients_and_traffic_are_shown(world):
    def dig(server, source, name):
        host, port = server.places["dns"].split(":")
        subprocess.run(["dig", "-b", source, "@" + host, "-p", port, name], check=True, capture_output=True, timeout=20)

    world.server.register("called", "10.0.0.8:80")
    world.server.register("caller", "127.1.0.1:80")
    page = world.page("/ui/service?name=called")
    assert page.run(shows("document.querySelector('.clients')", "No lookup was seen since"))
    dig(world.server, "127.1.0.1", "called.skydns.local")
    for name in ("caled.skydns.local", "example.com.skydns.local"):
        dig(world.server, "127.1.0.1", name)
    assert page.wait(shows("document.querySelector('.clients tbody')", "127.1.0.1 caller DNS once"))
    assert page.run("document.querySelector('.diagram').ariaLabel") == "called is looked up by caller"
    assert page.run("document.querySelector('.diagram path').getBoundingClientRect().width") > 40
    for place in ("/ui/service?name=called", "/ui/traffic"):
        for width, scheme in ((390, "light"), (390, "dark"), (1280, "light"), (1280, "dark")):
            page = world.page(place, width=width, scheme=scheme)
            page.run(world.axe + "; 0")
            found = page.run("axe.run(document).then((result) => result.violations.map((one) => one.id))")
            assert not found, (place, width, scheme, found)
            assert page.run("document.documentElement.scrollWidth <= innerWidth"), (place, width)
    axes = page.run("[...document.querySelectorAll('.axis-x, .axis-y')].map((axis) => axis.children.length)")
    assert axes == [3] * 6, axes
    assert page.run(shows(table("Top names"), "called.skydns.local"))
    assert page.run(shows(table("Top clients"), "127.1.0.1 caller"))
    assert not page.run(shows(table("Missing names"), "example.com"))
    follow(page, "caled.skydns.local", table("Missing names"))
    assert page.run(shows("document.querySelector('main')", "NXDOMAIN"))


def table(label):
    return "document.querySelector('table[aria-label=%s]')" % json.dumps(label)


@case
def every_tab_is_in_sight(world):
    page = world.page("/ui/")
    for width in (320, 390, 961, 1024):
        page.resize(width, 900)
        assert page.run("""[...document.querySelectorAll('.top nav a')].every((tab) =>
            tab.getBoundingClientRect().right <= innerWidth && tab.scrollWidth <= tab.clientWidth)"""), width
        assert page.run("document.documentElement.scrollWidth <= innerWidth"), width


@case
def a_phone_shows_the_node_and_the_first_service(world):
    world.server.register("first")
    page = world.page("/ui/")
    page.resize(390, 844)
    assert page.run("""(() => { const node = document.querySelector('.node');
        node.textContent = 'registry-eu-central-1a'; return node.scrollWidth <= node.clientWidth })()""")
    top = page.run("""document.querySelector('.split tbody tr').getBoundingClientRect().top
        - document.querySelector('main').getBoundingClientRect().top""")
    assert top < 280, top
    assert world.page("/ui/cluster", width=390).run(
        "[...document.querySelectorAll('.tile')].every((tile) => tile.scrollWidth <= tile.clientWidth)")


@case
def a_phone_shows_further_filters_on_request(world):
    world.server.register("folded", tags=["folded"])
    is_shown = "document.querySelector('input[name=tag]').checkVisibility()"
    page = world.page("/ui/", width=390)
    assert not page.run(is_shown)
    page.run("document.querySelector('.more').click()")
    world.server.register("unfolded")
    assert page.wait(row("default/unfolded")) and page.run(is_shown), "a refresh hides the filters"
    assert world.page("/ui/?tag=folded", width=390).run(is_shown), "a filter in use is hidden"


@case
def forms_work_by_plain_http(world):
    opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))

    def ask(path, fields=None):
        data = urllib.parse.urlencode(fields).encode() if fields else None
        with opener.open(world.server.url + path, data, timeout=20) as answer:
            return answer.url, answer.read().decode()

    mark = re.search(r'name="form" value="(\w+)"', ask("/ui/register")[1])[1]
    url, text = ask("/ui/register", {"form": mark, "service": "plain", "type": "tcp", "endpoint": "10.0.0.6:80",
                                     "status": "UP", "id": "plain1"})
    assert url.endswith("/ui/instance?id=plain1&done=registered") and "Instance registered." in text
    for wish in ("OUT_OF_SERVICE", "UP"):
        assert wish in ask("/ui/change?id=plain1&to=" + wish)[1]
        assert wish in ask("/ui/change", {"form": mark, "id": "plain1", "to": wish})[1]
    assert "without scripts" in ask("/ui/drain", {"form": mark, "host": "10.0.0.6", "reason": "without scripts"})[1]
    assert "Drain removed." in ask("/ui/undrain", {"form": mark, "host": "10.0.0.6"})[1]
    assert "no registered instances" in ask("/ui/change", {"form": mark, "id": "plain1", "to": "gone"})[1]
    status, _, _ = world.server.ask("POST", "/ui/register", b"form=x&service=a", {
        "Content-Type": "application/x-www-form-urlencoded", "Origin": "http://elsewhere"})
    assert status == 403


@case
def pages_are_whole_without_scripts(world):
    world.server.register("still", "10.0.0.7:80")
    page = world.browser.open(scripts=False)
    page.go(world.server.url + "/ui/?q=still")
    document = page.call("DOM.getDocument", depth=-1)["root"]["nodeId"]
    names = page.call("DOM.querySelectorAll", nodeId=document, selector="tbody tr")["nodeIds"]
    assert len(names) == 1


@case
def tokens_decide_what_is_seen(world):
    with tempfile.NamedTemporaryFile("w") as operator:
        print("o" * 48, file=operator, flush=True)
        server = Server(world.regdns, "--auth", "trusted", "--operator-token-file", operator.name)
    try:
        server.register("apple", token="mine")
        server.register("pear", "10.0.0.2:80", token="theirs")
        page = world.browser.open()
        page.go(server.url + "/ui/service?name=apple")
        assert page.run("document.querySelector('input').type") == "password"
        page.run("document.querySelector('input').focus()")
        page.write("mine")
        loads = page.loads
        page.press("Enter", text="\r")
        page.await_load(loads)
        assert page.run("location.search") == "?name=apple", "it does not lead back"
        assert page.run(row("default/apple") + " === null && document.querySelectorAll('tbody tr').length") == 1
        page.go(server.url + "/ui/")
        text = page.run("document.querySelector('main').textContent")
        assert "apple" in text and "pear" not in text
        server.register("plum", "10.0.0.3:80", token="mine")
        assert page.wait(row("mine/plum"), 2), "it is not live"
        assert page.run("document.cookie").find("token") < 0, "scripts can read the token"
        page.go(server.url + "/ui/cluster")
        follow(page, "Sign out and use another token")
        assert page.run("location.pathname") == "/ui/cluster"
        page.run("document.querySelector('input[type=password]').focus()")
        page.write("theirs")
        follow(page, "Sign in")
        follow(page, "Back to services")
        assert page.run(row("theirs/pear") + " !== null")
        loads = page.loads
        page.run("document.querySelector('header form button').click()")
        page.await_load(loads)
        assert page.wait("document.querySelector('input[type=password]')")
    finally:
        server.stop()


@case
def everybody_can_use_it(world):
    """axe-core's rules: names, labels, roles, contrast; and a way through the page by the keyboard alone."""
    key = world.server.register("used", "10.0.0.8:80", tags=["a"], metadata={"a": 1}, ttl=60)
    world.server.register("used", "10.0.0.9:80", status="OUT_OF_SERVICE")
    places = ["/ui/", "/ui/service?name=used", "/ui/instance?id=" + key, "/ui/change?id=%s&to=gone" % key,
              "/ui/changes", "/ui/cluster", "/ui/sources", "/ui/resolve?name=used.skydns.local", "/ui/register"]
    world.server.ask("PUT", "/v1/kv/used", b"\0binary")
    places += ["/ui/keys?prefix=/consul/kv/", "/ui/key?key=/consul/kv/used"]
    record = {"name": "used.lan.skydns.local.", "type": "TXT", "ttl": 60, "data": '"%s"' % ("x" * 200),
              "key_name": "dhcp", "updated_at": "2026-01-02T03:04:05Z"}
    assert world.server.ask("POST", "/api/v1/import", {"record": record})[0] == 200
    places += ["/ui/records", "/ui/records?q=used"]
    failed = world.server.register("used", "10.0.0.8:81", checks=[{"type": "ttl", "ttl": "1h"}])
    world.server.ask("PUT", "/api/v1/instances/%s/checks/ttl" % failed, {"state": "critical", "output": "a\n" * 200})
    world.server.ask("PUT", "/api/v1/hosts/10.0.0.9/drain", {"reason": "new disk"})
    places += ["/ui/instances?q=used", "/ui/hosts", "/ui/host?address=10.0.0.9", "/ui/drains",
               "/ui/drain?host=10.0.0.8", "/ui/undrain?host=10.0.0.9"]
    # Each page once, in one of the schemes and widths; the first three in both.
    for number, place in enumerate(places + places[:3]):
        scheme, width = ("light", 1440) if number % 2 == 0 else ("dark", 390)
        page = world.page(place, width=width, scheme=scheme)
        page.run(world.axe + "; 0")
        found = page.run("""axe.run(document, {resultTypes: ['violations']}).then((result) => result.violations.map(
            (one) => one.id + ': ' + one.nodes.slice(0, 3).map((node) => node.html.slice(0, 160) + ' ' +
                node.any.map((check) => check.message).join(' ')).join(' | ')))""")
        assert not found, "%s %s: %s" % (place, scheme, found)
        assert page.run("document.documentElement.scrollWidth <= innerWidth"), "%s is wider than its window" % place
    page = world.page("/ui/")
    seen = []
    for _ in range(200):
        page.press("Tab")
        place = page.run("""(() => { const one = document.activeElement, style = getComputedStyle(one);
            if (one === document.body) return null;
            one.number ??= window.count = (window.count ?? 0) + 1;
            return [one.number, style.outlineStyle !== 'none' && parseFloat(style.outlineWidth) >= 2]; })()""")
        if place is None or place[0] in seen:
            break
        assert place[1], "what has the focus does not show it"
        seen.append(place[0])
    reachable = page.run("""[...document.querySelectorAll('a, button, input, select')]
        .filter((one) => one.checkVisibility()).length""")
    assert len(seen) == reachable, "%d of %d can be reached" % (len(seen), reachable)


class World:
    def __init__(self, arguments):
        self.regdns = arguments.regdns
        with open(arguments.axe, encoding="utf-8") as file:
            self.axe = file.read()
        flags = ["--gossip", "127.0.0.1:0", "--gossip-profile", "fast", "--lease-min", "1s"]
        self.server = Server(self.regdns, "--node", "n1", *flags)
        self.others = [Server(self.regdns, "--node", name, "--join", self.server.places["gossip"], *flags)
                       for name in ("n2", "n3")]
        eventually(lambda: self.server.ask("GET", "/api/v1/cluster/members")[2].count('"alive"') == 3)
        self.browser = Browser()
        self.opened = None

    def page(self, place, **options):
        """The page of a case; what it had to complain of is the case's."""
        if self.opened is None:
            self.opened = self.browser.open()
        self.opened.resize(options.get("width", 1440), 900, options.get("scheme", "light"))
        self.opened.go(self.server.url + place)
        return self.opened

    def complaints(self):
        if self.opened is None:
            return []
        elsewhere = [url for url in self.opened.requests if not url.startswith((self.server.url, "data:", "about:"))]
        return self.opened.errors + ["asked elsewhere: " + url for url in elsewhere]

    def close(self):
        self.browser.close()
        for server in [*self.others, self.server]:
            server.stop()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--regdns", required=True)
    parser.add_argument("--axe", required=True)
    parser.add_argument("--only", default="", help="cases whose names have this in them")
    arguments = parser.parse_args()
    world, passed, failed = World(arguments), 0, 0
    try:
        for check in CASES:
            if arguments.only not in check.__name__:
                continue
            start = time.monotonic()
            try:
                check(world)
                complaints = world.complaints()
                assert not complaints, "the browser complains: %s" % complaints[:5]
                passed += 1
                print("ok   %s, %.1f s" % (check.__name__, time.monotonic() - start))
            except Exception as error:  # pylint: disable=broad-except
                failed += 1
                line = traceback.extract_tb(error.__traceback__)[-1].lineno
                print("FAIL %s: line %d: %s %s" % (check.__name__, line, type(error).__name__, error))
            world.opened = None
    finally:
        world.close()
    print("%d passed, %d failed" % (passed, failed))


main()
