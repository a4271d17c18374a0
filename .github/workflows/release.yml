# Publishes a release for each tag. It needs the secret SIGNING_KEY; see "Publish a new version of Skein" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

# If the tag is moved, the run of its earlier commit must not publish.
concurrency:
  group: release-${{ github.ref }}
  cancel-in-progress: true

env:
  GH_REPO: ${{ github.repository }}

jobs:
  # Finds in minutes what would otherwise fail after hours of tests.
  check:
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    environment: release
    container: debian:13
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates gh git openssh-client zstd && git config --global --add safe.directory '*'
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: The tag must name the version in package.json, and have no release yet
        run: |
          if ! grep -qF "\"version\": \"${GITHUB_REF_NAME#v}\"," package.json; then
            echo "::error::The tag $GITHUB_REF_NAME does not name the version in package.json."
            exit 1
          fi
          # This address does not find drafts.
          if gh api --silent "repos/$GH_REPO/releases/tags/$GITHUB_REF_NAME" 2>/dev/null; then
            echo "::error::The release $GITHUB_REF_NAME is already published. Tag a new version, or delete that release if it has no files."
            exit 1
          fi
        env:
          GH_TOKEN: ${{ github.token }}
      # Carries the locked packages to the build, because Debian may replace one of them during the tests.
      - uses: actions/cache@v6
        with:
          path: ~/.cache/skein/debian
          key: locked-packages-${{ hashFiles('scripts/inputs.lock') }}
      - name: Check the key, and download what the lock file lists
        run: |
          : "${SIGNING_KEY:?add this secret to the repository; see CONTRIBUTING.md}"
          (umask 077 && printenv SIGNING_KEY >"$RUNNER_TEMP/key")
          trap 'rm "$RUNNER_TEMP/key"' EXIT
          env -u SIGNING_KEY scripts/release --key "$RUNNER_TEMP/key" --check
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}

  test:
    needs: check
    uses: ./.github/workflows/test.yml

  gate:
    needs: check
    uses: ./.github/workflows/long-tests.yml
    with:
      arguments: --release

  build:
    needs: [test, gate]
    runs-on: ubuntu-26.04
    timeout-minutes: 180
    environment: release
    container: debian:13
    permissions:
      contents: write
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates gh git openssh-client zstd && git config --global --add safe.directory '*'
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The build compares these files with the lock file. It restores no compiled programs, which it could not verify.
      - uses: actions/cache/restore@v6
        with:
          path: ~/.cache/skein/debian
          key: locked-packages-${{ hashFiles('scripts/inputs.lock') }}
      - name: Build and sign
        run: |
          (umask 077 && printenv SIGNING_KEY >"$RUNNER_TEMP/key")
          trap 'rm "$RUNNER_TEMP/key"' EXIT
          env -u SIGNING_KEY scripts/release --key "$RUNNER_TEMP/key" --out dist/release
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
      # gh uploads to a draft, which users cannot download, and publishes it after the last file. It never changes a published release.
      - name: Publish
        run: |
          tag=$GITHUB_REF_NAME home=$GITHUB_SERVER_URL/$GH_REPO
          fingerprint=$(ssh-keygen -l -f dist/release/release-key.pub | cut -d ' ' -f 2)
          cat >"$RUNNER_TEMP/notes" <<END
          Read the [release notes]($home/blob/$tag/CHANGELOG.md), and then [install]($home/blob/$tag/docs/start/installation.md) or [upgrade]($home/blob/$tag/docs/tasks/upgrade.md).

          - \`RELEASE_URL\` is \`$home/releases/download/$tag\`
          - The fingerprint of \`release-key.pub\` is \`$fingerprint\`
          END
          case $tag in *-*) prerelease=true ;; *) prerelease=false ;; esac
          gh release create "$tag" dist/release/* --verify-tag --prerelease="$prerelease" --title "Skein ${tag#v}" --notes-file "$RUNNER_TEMP/notes"
        env:
          GH_TOKEN: ${{ github.token }}
