#!/usr/bin/env python3
"""The container image of regdns, made without an engine.

  image.py archive BINARY FILE [--level N]   an archive that docker, podman and skopeo load (OCI image layout)
  image.py root BINARY FOLDER                the image's files, for deploy/image/Dockerfile

In it are the binary without its symbols, the libraries that it needs as Debian's packages have installed them here,
certificates of authorities, and what scanners read of the packages. How it runs is said in deploy/image/Dockerfile
alone. The same binary and packages make the same archive, octet for octet.
"""
import argparse
import datetime
import gzip
import hashlib
import io
import json
import os
import platform
import re
import shlex
import stat
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

PLACE = Path(__file__).resolve().parent.parent / "deploy/image"
USER = 65532
# The programs that regdns replaces, each a link.
PROGRAMS = ["a8registry", "registrator", "registry", "registry-cli", "registry-service"]
ARCHITECTURES = {"x86_64": {"architecture": "amd64"}, "aarch64": {"architecture": "arm64", "variant": "v8"}}
# Without this file a name in /etc/hosts is asked for in the DNS first.
NAMES = b"hosts: files dns\n"


def fail(what, why, remedy):
    sys.exit(f"regdns: {what}: {why}; {remedy}")


def output(*command):
    try:
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout
    except FileNotFoundError:
        fail(command[0], "is missing", "install it, or build where it is")
    except subprocess.CalledProcessError as error:
        fail(" ".join(command), error.stderr.strip() or f"ended with status {error.returncode}", "see what it says")


class Tree:
    """Files by path, without a slash in front."""

    def __init__(self):
        self.entries = {}

    def add(self, path, content=None, mode=0o644, owner=0, link=None):
        """A folder without content and link. Folders above it are made."""
        path = str(path).lstrip("/")
        for folder in reversed(Path(path).parents[:-1]):
            self.entries.setdefault(str(folder), (0o755, 0, None, None))
        self.entries[path] = (mode, owner, content, link)

    def copy(self, path, mode=0o644):
        self.add(path, Path(path).read_bytes(), mode)

    def tar(self, seconds):
        """All of it as a layer."""
        octets = io.BytesIO()
        with tarfile.open(fileobj=octets, mode="w", format=tarfile.USTAR_FORMAT) as archive:
            for path, (mode, owner, content, link) in sorted(self.entries.items()):
                item = tarfile.TarInfo(path)
                item.mode, item.uid, item.gid, item.mtime = mode, owner, owner, seconds
                if link is not None:
                    item.type, item.linkname, item.mode = tarfile.SYMTYPE, link, 0o777
                elif content is None:
                    item.type = tarfile.DIRTYPE
                else:
                    item.size = len(content)
                archive.addfile(item, io.BytesIO(content or b""))
        return octets.getvalue()


# What is in it


def libraries(binary):
    """The names by which a binary finds its libraries, and the program that loads them."""
    found = []
    for line in output("ldd", binary).splitlines():
        if "not found" in line:
            fail(binary, line.strip(), "install the library")
        path = re.search(r"(/\S+) \(0x", line)
        if path:
            found.append(path[1])
    return found


def packages_of(files):
    """The packages that files belong to. Some may belong to none, such as Swift's libraries."""
    # Where /lib is a link to /usr/lib, packages say the one or the other.
    names = {name for file in files for name in [file, file.removeprefix("/usr")]}
    found = subprocess.run(
        ["dpkg-query", "--search", *sorted(names)], capture_output=True, text=True, check=False).stdout
    return {line.split(":")[0] for line in found.splitlines()}


def system(binary):
    """Everything but regdns itself."""
    tree, files = Tree(), []
    for name in ["bin", "lib", "lib64", "sbin"]:
        tree.add(f"usr/{name}", mode=0o755)
        tree.add(name, link=f"usr/{name}")
    for name in libraries(binary):
        file = os.path.realpath(name)
        tree.copy(file, 0o755)
        seen = os.path.join(os.path.realpath(os.path.dirname(name)), os.path.basename(name))
        if seen != file:
            tree.add(seen, link=os.path.relpath(file, os.path.dirname(seen)))
        files.append(file)
    packages = {"base-files", "ca-certificates"} | packages_of(files)
    # Not the list of this machine, which may have authorities of its own.
    authorities = sorted(Path("/usr/share/ca-certificates/mozilla").glob("*.crt"))
    if not authorities:
        fail("ca-certificates", "is not installed", "install it")
    tree.add("etc/ssl/certs/ca-certificates.crt", b"".join(one.read_bytes().strip() + b"\n" for one in authorities))
    tree.copy("/usr/lib/os-release")
    tree.add("etc/os-release", link="../usr/lib/os-release")
    tree.copy("/etc/debian_version")
    tree.add("etc/nsswitch.conf", NAMES)
    tree.add("etc/passwd", f"root:x:0:0:root:/:/\nregdns:x:{USER}:{USER}:regdns:/var/lib/regdns:/\n".encode())
    tree.add("etc/group", f"root:x:0:\nregdns:x:{USER}:\n".encode())
    tree.add("tmp", mode=0o1777)
    for package in sorted(packages):
        tree.copy(f"/usr/share/doc/{package}/copyright")
    status = output("dpkg-query", "--status", *sorted(packages))
    tree.add("var/lib/dpkg/status", status.strip().encode() + b"\n\n")
    return tree


def program(binary):
    """regdns, its names and its settings."""
    tree = Tree()
    with tempfile.TemporaryDirectory() as folder:
        output("strip", "-o", f"{folder}/regdns", binary)
        tree.add("usr/bin/regdns", Path(folder, "regdns").read_bytes(), 0o755)
    for name in PROGRAMS:
        tree.add(f"usr/bin/{name}", link="regdns")
    tree.add("etc/regdns/regdns.yaml", (PLACE / "regdns.yaml").read_bytes())
    tree.add("var/lib/regdns", mode=0o755, owner=USER)
    return tree


# How it runs


def seconds(text):
    """A duration of whole seconds in nanoseconds."""
    return int(text.removesuffix("s")) * 10**9


def health(text):
    options, _, command = text.partition(" CMD ")
    words = dict(word.removeprefix("--").split("=") for word in options.split())
    return {
        "Test": ["CMD", *json.loads(command)], "Interval": seconds(words["interval"]),
        "Timeout": seconds(words["timeout"]), "StartPeriod": seconds(words["start-period"]),
        "Retries": int(words["retries"])}


def configuration(dockerfile, arguments):
    """What the last stage of a Dockerfile says of the image, as engines keep it."""
    config = {"Env": [], "ExposedPorts": {}, "Volumes": {}, "Labels": {}}
    for line in dockerfile.read_text(encoding="utf-8").rpartition("\nCOPY ")[2].splitlines()[1:]:
        word, _, rest = line.partition(" ")
        rest = re.sub(r"\$(\w+)", lambda name: arguments[name[1]], rest)
        match word:
            case "ENV": config["Env"] += shlex.split(rest)
            case "LABEL": config["Labels"] |= dict(one.split("=", 1) for one in shlex.split(rest))
            case "EXPOSE": config["ExposedPorts"] |= {port: {} for port in rest.split()}
            case "VOLUME": config["Volumes"] |= {path: {} for path in json.loads(rest)}
            case "USER": config["User"] = rest
            case "HEALTHCHECK": config["Healthcheck"] = health(rest)
            case "ENTRYPOINT": config["Entrypoint"] = json.loads(rest)
            case "CMD": config["Cmd"] = json.loads(rest)
            case "ARG" | "#" | "": pass
            case _: fail(f"{dockerfile}", f"{word} is not understood here", "teach it to scripts/image.py")
    return config


# The archive


def commit(form, otherwise):
    done = subprocess.run(
        ["git", "-C", str(PLACE), "log", "-1", f"--format={form}"], capture_output=True, text=True, check=False)
    return done.stdout.strip() or otherwise


def write_archive(binary, target, level):
    machine = ARCHITECTURES.get(platform.machine())
    if machine is None:
        fail(platform.machine(), "is no architecture that images are made for", "build on one of 64 bits")
    moment = int(os.environ.get("SOURCE_DATE_EPOCH") or commit("%ct", "0"))
    files = Tree()

    def blob(kind, content):
        digest = hashlib.sha256(content).hexdigest()
        files.add(f"blobs/sha256/{digest}", content)
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": f"sha256:{digest}", "size": len(content)}

    def document(value):
        return json.dumps(value, separators=(",", ":"), sort_keys=True).encode()

    layers, hashes = [], []
    for tree in [system(binary), program(binary)]:
        content = tree.tar(moment)
        hashes.append("sha256:" + hashlib.sha256(content).hexdigest())
        layers.append(blob("layer.v1.tar+gzip", gzip.compress(content, level, mtime=0)))
    version = output(binary, "--version").split()[-1]
    created = datetime.datetime.fromtimestamp(moment, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
    config = blob("config.v1+json", document({
        **machine, "os": "linux", "created": created,
        "config": configuration(PLACE / "Dockerfile", {"VERSION": version, "REVISION": commit("%H", "unknown")}),
        "rootfs": {"type": "layers", "diff_ids": hashes},
        "history": [{"created": created, "created_by": name} for name in ["Debian's libraries", "regdns"]]}))
    manifest = blob("manifest.v1+json", document({
        "schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "config": config,
        "layers": layers}))
    # The second is the name as Docker writes it in full.
    names = {
        "org.opencontainers.image.ref.name": "latest", "io.containerd.image.name": "docker.io/library/regdns:latest"}
    files.add("oci-layout", document({"imageLayoutVersion": "1.0.0"}))
    files.add("index.json", document({
        "schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json",
        "manifests": [manifest | {"annotations": names, "platform": machine | {"os": "linux"}}]}))
    # The same for engines that do not know the layout.
    path = "blobs/sha256/{}".format
    files.add("manifest.json", document([{
        "Config": path(config["digest"][7:]), "RepoTags": ["regdns:latest"],
        "Layers": [path(layer["digest"][7:]) for layer in layers]}]))
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_bytes(files.tar(moment))
    sizes = [layer["size"] / 1e6 for layer in layers]
    print(f"{target}: regdns {version}, {machine['architecture']}, {sum(sizes):.1f} MB ({sizes[1]:.1f} of them regdns)")


def write_root(binary, folder):
    for tree in [system(binary), program(binary)]:
        with tarfile.open(fileobj=io.BytesIO(tree.tar(0))) as archive:
            # Python 3.14 drops owners and modes by default, and Debian 12's Python has no `filter` argument.
            archive.extraction_filter = lambda member, _: member
            archive.extractall(folder, numeric_owner=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("form", choices=["archive", "root"])
    parser.add_argument("binary")
    parser.add_argument("target", type=Path)
    parser.add_argument("--level", type=int, default=9, help="of compression")
    options = parser.parse_args()
    if not os.access(options.binary, os.X_OK) or not stat.S_ISREG(os.stat(options.binary).st_mode):
        fail(options.binary, "is no program", "build it first, or run 'make image'")
    if options.form == "archive":
        write_archive(options.binary, options.target, options.level)
    else:
        write_root(options.binary, options.target)


if __name__ == "__main__":
    main()
