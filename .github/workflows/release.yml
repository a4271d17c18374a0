name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  long-tests:
    uses: ./.github/workflows/long-tests.yml

  build:
    needs: [test, long-tests]
    runs-on: ubuntu-latest
    # Holds the secret SIGNING_KEY. Give it required reviewers: servers run whatever this key signs as root.
    environment: release
    container: debian:13
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git openssh-client && git config --global --add safe.directory '*'
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: |
          (umask 077 && printenv SIGNING_KEY >"$RUNNER_TEMP/key")
          env -u SIGNING_KEY scripts/release --key "$RUNNER_TEMP/key" --out dist/release
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
      - uses: actions/upload-artifact@v4
        with:
          name: skein-${{ github.ref_name }}
          path: dist/release
