# Runs the rotation every night, and the release gate when release.yml calls it.
name: Long tests

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
    inputs:
      arguments:
        description: The arguments of scripts/test
        default: --rotation --minutes 210
  workflow_call:
    inputs:
      arguments:
        type: string
        required: true

permissions:
  contents: read

jobs:
  # Reports bundled programs that have a newer version.
  inputs:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-26.04
    container: debian:13
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: scripts/lock --check

  tests:
    runs-on: ubuntu-26.04
    # GitHub's limit for a job.
    timeout-minutes: 360
    container:
      # The mirror tests copy this system's PostgreSQL into virtual machines with Debian 12.
      image: debian:12
      options: --privileged --init --cgroupns=host --volume /dev:/dev --volume /tmp --volume /var/tmp --volume /lib/modules:/lib/modules:ro
      volumes:
        - /proc:/host/proc:ro
        - /usr/local/lib/android:/host/unused/android
        - /usr/share/dotnet:/host/unused/dotnet
    env:
      RESULTS: scripts/testing/release/results.tsv
      PROGRAMS: |
        ~/.cache/skein/*
        !~/.cache/skein/test-logs
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git npm procps zstd && git config --global --add safe.directory '*'
      # The tests' programs and machines need the space. Large labs need the neighbour table, which only the host's namespace can enlarge.
      - name: Make room on the runner
        continue-on-error: true
        run: |
          rm -rf /host/unused/*/*
          nsenter --net=/host/proc/1/ns/net sysctl net.ipv4.neigh.default.gc_thresh3=16384 net.ipv4.neigh.default.gc_thresh2=8192
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      # The workflow cannot commit, so a cache carries its results to the next night and to the release.
      - uses: actions/cache/restore@v6
        id: results
        with:
          path: ${{ env.RESULTS }}
          key: results-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: results-
      - run: git show "HEAD:$RESULTS" | sort --unique --output "$RESULTS" - "$RESULTS"
      # The gate would fail for these too, but only after its builds or its tests.
      - name: The bundled programs must be current, and the rotation must have passed
        if: inputs.arguments == '--release'
        run: |
          { scripts/lock --check || true; scripts/test --release --list; } | tee "$RUNNER_TEMP/gate"
          if grep -E 'OUTDATED|UNKNOWN|blocks a release' "$RUNNER_TEMP/gate"; then exit 1; fi
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # Only these programs go on the PATH, so that the environment's other tools do not hide Debian's.
      - name: Install Java, Maven and Python, which Debian 12 has only in older releases
        run: |
          micromamba create --yes --quiet --prefix /opt/clients --override-channels --channel conda-forge openjdk=25 maven python=3.15
          ln --symbolic /opt/clients/bin/java /opt/clients/bin/javac /opt/clients/bin/mvn /opt/clients/bin/python3.15 /usr/local/bin
      # A cache cannot change, and each night builds other programs, so each run saves its own. A tag can read those of the default branch.
      - uses: actions/cache/restore@v6
        id: programs
        with:
          path: ${{ env.PROGRAMS }}
          key: long-tests-${{ hashFiles('scripts/inputs.lock') }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: long-tests-${{ hashFiles('scripts/inputs.lock') }}-
      - id: tests
        run: .ci/run $ARGUMENTS
        # Leaves time to save the results, from which a new attempt resumes.
        timeout-minutes: 320
        env:
          ARGUMENTS: ${{ inputs.arguments || '--rotation --minutes 210' }}
      - uses: actions/cache/save@v6
        if: always() && steps.tests.outcome != 'skipped'
        with:
          path: ${{ env.RESULTS }}
          key: ${{ steps.results.outputs.cache-primary-key }}
      - uses: actions/cache/save@v6
        if: always() && steps.tests.outcome != 'skipped'
        with:
          path: ${{ env.PROGRAMS }}
          key: ${{ steps.programs.outputs.cache-primary-key }}
      # A colon in one path, as in the logs of a failed step, would fail the whole upload.
      - run: tar --create --gzip --ignore-failed-read --file logs.tar.gz dist/release-tests dist/drill
        if: always()
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: long-tests-${{ github.run_attempt }}
          path: |
            ${{ env.RESULTS }}
            logs.tar.gz
