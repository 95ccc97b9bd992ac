name: Long checks

on:
  schedule:
    - cron: "17 1 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      sections: ${{ steps.list.outputs.sections }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false
      - id: list
        shell: bash
        run: |
          sections=$(.ci/full --list | jq -cRn '[inputs]')
          echo "sections=$sections" >>"$GITHUB_OUTPUT"

  run:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        section: ${{ fromJSON(needs.list.outputs.sections) }}
    name: ${{ matrix.section }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: golang:1.26-bookworm
      # The drills mount failing disks, and the tests of deploy start containers.
      options: --init --privileged --shm-size 8g
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0
      - name: Let git read a clone that the runner's user owns
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          git config --global --add safe.directory "$GITHUB_WORKSPACE/.git"
          apt-get update -qq && apt-get install -y -qq --no-install-recommends bzip2
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/full "$SECTION"
        env:
          SECTION: ${{ matrix.section }}
