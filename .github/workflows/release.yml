name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
      - run: scripts/check-tag.sh "$GITHUB_REF_NAME"

  ci:
    needs: tag
    uses: ./.github/workflows/ci.yml

  build:
    needs: tag
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      options: --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/install-packages.sh make
      - run: make release
      - name: Test the binary
        run: TIER=quick REGDNS=$PWD/.build/release/regdns scripts/conformance.sh - released skydns archive
      - name: Build the package, the tarball and the image
        run: |
          REGDNS=$PWD/.build/release/regdns make package image
          cd .build/package
          sha256sum -- *.deb *.tar.gz *.tar >SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: .build/package/*
          include-hidden-files: true
          if-no-files-found: error

  install:
    needs: build
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # The script boots a Debian without Swift in systemd-nspawn, as in the long tests of ci.yml.
      options: --privileged --init --volume /tmp
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: .build/package
      - run: BARE_PACKAGE=$(echo .build/package/*.deb) scripts/bare.sh

  # A separate job, so that the build and its dependencies never hold a token that can write to the repository.
  publish:
    needs: [ci, install]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - name: Attach the files to the tag's release
        run: |
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" --clobber ./*
          else
            gh release create "$GITHUB_REF_NAME" --verify-tag --title "regdns ${GITHUB_REF_NAME#v}" \
              --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)." ./*
          fi
