name: Long tests

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: .ci/run --release --list | cut -d ' ' -f 1 | tail -n +2 | jq -Rnr '"parts=\([inputs] | tojson)"' >>"$GITHUB_OUTPUT"

  # Reports bundled programs that have a newer version.
  inputs:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    container: debian:13
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: scripts/lock --check

  # The first part builds Kubernetes' tests. The other parts get them from the cache.
  first:
    uses: ./.github/workflows/long-tests-part.yml
    with:
      part: kubernetes-build

  others:
    needs: [list, first]
    if: ${{ !cancelled() && needs.list.result == 'success' }}
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    uses: ./.github/workflows/long-tests-part.yml
    with:
      part: ${{ matrix.part }}
