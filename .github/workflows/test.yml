name: Test

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-26.04
    timeout-minutes: 90
    container:
      image: debian:13
      # The tests create namespaces and run containers, whose overlays cannot be on the container's own overlay.
      options: --privileged --init --cgroupns=host --volume /dev:/dev --volume /tmp --volume /var/tmp --volume /lib/modules:/lib/modules:ro
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git zstd && git config --global --add safe.directory '*'
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cache/skein/*
            !~/.cache/skein/test-logs
          key: test-${{ hashFiles('scripts/inputs.lock', 'scripts/payload/**') }}
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs
          path: ~/.cache/skein/test-logs
