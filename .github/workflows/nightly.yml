name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "parts=$(make --silent list-parts)" >>"$GITHUB_OUTPUT"

  part:
    needs: list
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    env:
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@v7
        with:
          # Earlier releases are built from their commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        if: contains(fromJSON('["headers", "slow-tests", "databases", "kubernetes"]'), matrix.part)
      - run: .github/in-debian make test-all PARTS="$PART"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: ${{ matrix.runner }}_${{ matrix.part }}
          path: .build/test-all/${{ matrix.part }}.*
          include-hidden-files: true

  summary:
    needs: part
    if: always()
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: ${{ matrix.runner }}_*
          path: .build/test-all
          merge-multiple: true
      - run: make --silent test-summary | sed 's/^/    /' >>"$GITHUB_STEP_SUMMARY"
