#!/usr/bin/env bash
# Installs regdns to $PREFIX (default /usr/local): the binary without its symbols, links for the programs that it
# replaces, units of systemd, manual pages, completions and documentation; and to /etc/regdns a settings file, unless
# one is there. $DESTDIR stands in front of all paths. The packages hold what this puts there.
# $REGDNS is a binary to install in the place of a fresh release build. The symbols of that stay in
# .build/release/regdns, which tells the line of an address in a crash report (addr2line).
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022
prefix=${PREFIX:-/usr/local}
to=${DESTDIR:-}$prefix
binary=${REGDNS:-}
scripts/install-packages.sh python3 binutils
if [ -z "$binary" ]; then
    scripts/install-build.sh
    CONFIGURATION=release scripts/build.sh --product regdns
    binary=.build/release/regdns
fi
date=$(date --utc --date="@${SOURCE_DATE_EPOCH:-$(date +%s)}" +%Y-%m-%d)

install -d "$to"/{bin,lib/systemd/system,lib/sysusers.d,share/man,share/regdns,share/doc/regdns/docs}
install --strip --mode=755 "$binary" "$to/bin/regdns"
for unit in packaging/systemd/*; do
    sed "s,@BINDIR@,$prefix/bin," "$unit" >"$to/lib/systemd/system/${unit##*/}"
done
install --mode=644 packaging/sysusers.conf "$to/lib/sysusers.d/regdns.conf"
install --mode=644 packaging/resolvers/* deploy/catalog.schema.json "$to/share/regdns"
install --mode=644 README.md CHANGELOG.md SECURITY.md "$to/share/doc/regdns"
(cd docs && find . -type f -exec install -D --mode=644 {} "$to/share/doc/regdns/docs/{}" \;)

scripts/manual.py "$binary" "$to/share/man" "$date"
# Called by these names it takes the command lines of the programs that it replaces.
for program in a8registry registrator registry registry-cli registry-service; do
    ln -sfn regdns "$to/bin/$program"
    ln -sfn regdns.1 "$to/share/man/man1/$program.1"
done

# completion SHELL FILE
completion() {
    install -d "$(dirname "$to/share/$2")"
    # Shells read these files and never run them.
    "$binary" --generate-completion-script "$1" | sed '1{/^#!/d}' >"$to/share/$2"
}
completion bash bash-completion/completions/regdns
completion fish fish/vendor_completions.d/regdns.fish
# Debian's packages have a folder of their own for those of zsh.
if [ "$prefix" = /usr ]; then completion zsh zsh/vendor-completions/_regdns; else
    completion zsh zsh/site-functions/_regdns
fi

settings=${DESTDIR:-}/etc/regdns/regdns.yaml
if [ ! -e "$settings" ]; then
    install -d "${settings%/*}"
    { cat packaging/regdns.yaml && "$binary" check-config --template; } >"$settings"
fi
echo "installed $to/bin/regdns"
