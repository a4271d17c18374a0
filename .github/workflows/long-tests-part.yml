name: One part of the long tests

on:
  workflow_call:
    inputs:
      part:
        type: string
        required: true

permissions:
  contents: read

jobs:
  part:
    name: ${{ inputs.part }}
    runs-on: ubuntu-latest
    # The part's 45 minutes, and the time to build this commit and the earlier releases without a cache.
    timeout-minutes: 120
    container:
      # The mirror tests copy this system's PostgreSQL into virtual machines with Debian 12.
      image: debian:12
      options: --privileged --init --cgroupns=host --volume /dev:/dev --volume /tmp --volume /var/tmp --volume /lib/modules:/lib/modules:ro
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git zstd && git config --global --add safe.directory '*'
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/cache/restore@v4
        id: cache
        with:
          path: ~/.cache/skein
          key: long-tests-${{ hashFiles('test/conformance/**', 'scripts/payload/**', 'scripts/inputs.lock', 'scripts/releases.json') }}
      - run: .ci/run --release "$PART"
        env:
          PART: ${{ inputs.part }}
      # A key is saved only once, so it must come from the part that has built Kubernetes' tests.
      - uses: actions/cache/save@v4
        if: inputs.part == 'kubernetes-build' && steps.cache.outputs.cache-hit != 'true'
        with:
          path: ~/.cache/skein
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: results-${{ inputs.part }}
          path: dist/release-tests
