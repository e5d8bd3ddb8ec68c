#!/usr/bin/env python3
"""The archive that 'make image' makes without an engine, and the words that its entry point understands.

  archive_check.py --regdns BINARY

The last line is `N passed, N failed`.
"""
import argparse
import gzip
import hashlib
import io
import json
import os
import subprocess
import sys
import tarfile
import tempfile

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
parser = argparse.ArgumentParser()
parser.add_argument("--regdns", required=True)
regdns = os.path.abspath(parser.parse_args().regdns)
counts = {True: 0, False: 0}


def check(what, is_so, evidence=""):
    print(("ok   " if is_so else "FAIL ") + what + ("" if is_so else f": {evidence}"), flush=True)
    counts[bool(is_so)] += 1


def run(*command, **variables):
    return subprocess.run(
        command, env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/nonexistent", **variables},
        capture_output=True, text=True, timeout=60, check=False)


def sha256(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def make(folder):
    """The archive's files by name."""
    def archive(program, name):
        made = run(f"{ROOT}/scripts/image.py", "archive", program, f"{folder}/{name}", "--level", "1")
        check(f"{name} is made", made.returncode == 0, made.stderr)
        with open(f"{folder}/{name}", "rb") as file:
            return file.read()

    # A small program shows it as well.
    check("the same files make the same archive", archive("/bin/true", "one") == archive("/bin/true", "two"))
    octets = archive(regdns, "regdns")
    with tarfile.open(fileobj=io.BytesIO(octets)) as archive:
        return {one.name: archive.extractfile(one).read() for one in archive if one.isfile()}


def check_layout(files):
    """Returns the layers."""
    def blob(descriptor):
        content = files.get("blobs/" + descriptor["digest"].replace(":", "/"), b"")
        is_so = sha256(content) == descriptor["digest"] and len(content) == descriptor["size"]
        check(f"a blob of {descriptor['mediaType']} is what it says", is_so, descriptor)
        return content

    check("it has the layout of OCI", json.loads(files["oci-layout"]) == {"imageLayoutVersion": "1.0.0"})
    manifest = json.loads(blob(json.loads(files["index.json"])["manifests"][0]))
    config = json.loads(blob(manifest["config"]))
    layers = [gzip.decompress(blob(layer)) for layer in manifest["layers"]]
    check("the configuration names the layers", config["rootfs"]["diff_ids"] == [sha256(one) for one in layers])
    old = json.loads(files["manifest.json"])[0]
    named = [old["Config"], *old["Layers"]]
    same = ["blobs/" + one["digest"].replace(":", "/") for one in [manifest["config"], *manifest["layers"]]]
    check("engines that do not know the layout find the same", named == same, (named, same))
    run_as = config["config"]
    check(
        "it runs as a user without rights, and says when it is ready", run_as["User"] == "65532:65532"
        and run_as["Healthcheck"]["Test"] == ["CMD", "/usr/bin/regdns", "ready"], run_as)
    check("nothing in it was left to be filled in", "$" not in json.dumps(run_as), run_as)
    return layers


def check_files(layers, folder):
    items = {}
    for number, layer in enumerate(layers):
        with tarfile.open(fileobj=io.BytesIO(layer)) as archive:
            items |= {one.name: one for one in archive}
            archive.extraction_filter = lambda member, _: member
            archive.extractall(f"{folder}/root")
            if number == 0:
                packages = archive.extractfile("var/lib/dpkg/status").read().decode().split("\n\n")
    data = items["var/lib/regdns"]
    check("its data belong to its user", (data.uid, data.gid, data.mode) == (65532, 65532, 0o755), data)
    mine = [one.name for one in items.values() if one.name != "var/lib/regdns" and (one.uid or one.gid)]
    check("nothing else does", mine == [], mine)
    wide = [one.name for one in items.values() if not one.issym() and (one.mode & 0o6002) and one.name != "tmp"]
    check("nothing gives rights away", wide == [], wide)
    check("a shell is not in it", not [name for name in items if name.endswith(("/sh", "/bash"))])
    fields = [dict(line.split(": ", 1) for line in one.splitlines() if ": " in line) for one in packages if one.strip()]
    known = {one.get("Package"): one.get("Version") for one in fields}
    wanted = {"base-files", "ca-certificates", "libc6", "libssl3", "libsqlite3-0", "libstdc++6", "libyaml-0-2",
              "zlib1g"}
    check("scanners find its packages", wanted <= set(known) and all(known.values()), known)
    # Only root may change its root.
    if os.geteuid() == 0:
        for name in ["regdns", "registrator"]:
            told = run("chroot", "--userspec=65532:65532", f"{folder}/root", f"/usr/bin/{name}")
            # All that it misses there is what an engine mounts.
            check(f"{name} starts there", told.stderr.startswith("regdns: /proc: is not mounted"), told)


def check_root(folder):
    """The Dockerfile's last build step, with the system's Python."""
    made = run(f"{ROOT}/scripts/image.py", "root", regdns, f"{folder}/image")
    check("the Dockerfile's step writes the files", made.returncode == 0, made)
    check("they retain their modes", made.returncode == 0 and os.stat(f"{folder}/image/tmp").st_mode & 0o7777 == 0o1777)


def check_words():
    """What people write behind the image's name."""
    for words, expected in [
        (["--api_port", "9000", "--help"], "a8registry [FLAGS]"),
        (["-internal", "-h", "consul:"], "registrator [FLAGS]"),
        (["registry-service", "--help"], "registry-service [FLAGS]"), (["--help"], "USAGE: regdns <subcommand>"),
        (["ready", "--help"], "USAGE: regdns ready"),
    ]:
        told = run(regdns, *words)
        check(f"'{' '.join(words)}' is understood", told.returncode == 0 and expected in told.stdout, told)
    away = run(regdns, "-retry-attempts", "0", "consul://127.0.0.1:9", DOCKER_HOST="unix:///nonexistent")
    check("so is the address of a registry", away.returncode == 3 and "regdns: registry: " in away.stderr, away)
    # The port of `discard`, where nobody listens.
    away = run(regdns, "ready", "--server", "127.0.0.1:9", "--wait", "300ms")
    check("a server that is away is not ready", away.returncode == 3 and away.stderr.count("\n") == 1, away)
    shown = run(regdns, "check-config", "--output", "json", REGDNS_CONFIG=f"{ROOT}/deploy/image/regdns.yaml")
    check("its settings are ones", shown.returncode == 0 and "0.0.0.0:8080" in shown.stdout, shown)


def check_manifest(folder):
    """Whether the settings of deploy/kubernetes are ones that the server takes."""
    with open(f"{folder}/gossip.key", "w", encoding="utf-8") as file:
        file.write(run(regdns, "keygen", "gossip").stdout)
    with open(f"{ROOT}/deploy/kubernetes/regdns.yaml", encoding="utf-8") as file:
        lines = [line.strip() for line in file]
    flags = [line[2:] for line in lines if line.startswith("- --")]
    check("the pods use an image that was loaded onto the node", "imagePullPolicy: IfNotPresent" in lines, lines)
    # What only a pod has.
    places = {"$(NAME)": "one", "/run/secrets/regdns": folder, "in-cluster": "https://10.0.0.1"}
    for address in ["10.0.0.1", "fd00::1"]:
        given = flags
        for mark, text in (places | {"$(ADDRESS)": address}).items():
            given = [flag.replace(mark, text) for flag in given]
        shown = run(regdns, "check-config", *given)
        check(f"the server takes the flags of a pod at {address}", len(given) > 5 and shown.returncode == 0, shown)
    check("no listener is limited to IPv4", not any("0.0.0.0" in flag for flag in flags), flags)


def main():
    with tempfile.TemporaryDirectory(prefix="regdns-archive-") as folder:
        check_files(check_layout(make(folder)), folder)
        check_root(folder)
        check_manifest(folder)
    check_words()
    print(f"{counts[True]} passed, {counts[False]} failed")
    sys.exit(counts[False] > 0)


main()
