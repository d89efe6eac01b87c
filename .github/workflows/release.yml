name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: .github/in-debian make release
      # A tag that differs from the version in the sources finds no folder.
      - run: cp -r ".build/release-${GITHUB_REF_NAME#v}" release
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: release

  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: built
      # Both builds have the same sources and manifest, and each has the checksums of its own files.
      - run: |
          mkdir release
          for folder in built/*; do cp "$folder"/* release; done
          sort --unique built/*/SHA256SUMS >release/SHA256SUMS
          cd release
          sha256sum --check SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." release/*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
