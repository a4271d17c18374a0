#!/bin/sh
# Downloads a Skein release, verifies its signature and checksum, and installs the executable. It starts no node.
set -eu

usage() {
  cat <<'END'
usage: sh install.sh [--key FILE] [--version VERSION] [--bin-dir DIRECTORY] URL

  URL        the http(s) URL or local directory that contains release.json
  --key      the public key that must have signed the release (default: the key in this script)
  --version  accept only this version; required for a downgrade
  --bin-dir  where to install skein (default: /usr/local/bin)
END
}

fail() { printf 'install.sh: %s\n' "$1" >&2; exit 1; }
misuse() { printf 'install.sh: %s\n' "$1" >&2; usage >&2; exit 2; }
has() { command -v "$1" >/dev/null; }

read_arguments() {
  key='@SIGNING_KEY@' bin_dir=/usr/local/bin wanted='' url=''
  while [ $# -gt 0 ]; do
    case $1 in --key | --version | --bin-dir) [ -n "${2:-}" ] || misuse "$1 needs a value" ;; esac
    case $1 in
      --key) key=$(head -n 1 -- "$2") || fail "cannot read the key $2"; shift ;;
      --version) wanted=$2; shift ;;
      --bin-dir) bin_dir=$2; shift ;;
      -h | --help) usage; exit 0 ;;
      -*) misuse "unknown flag $1" ;;
      *) [ -z "$url" ] || misuse 'expected only one URL'; url=${1%/release.json} ;;
    esac
    shift
  done
  [ -n "$url" ] || misuse 'the URL of the release is missing'
  case $key in 'ssh-ed25519 '*) ;; *) fail '--key must name a public key file that begins with ssh-ed25519' ;; esac
  case $url in
    http://* | https://*) has curl || has wget || fail 'downloading needs curl or wget; install one of them' ;;
    *) url=${url#file://}; [ -d "$url" ] || misuse 'the release must be an http(s) URL or a directory' ;;
  esac
}

stream() {
  case $1 in
    http://* | https://*)
      if has curl; then
        curl --fail --silent --show-error --location --globoff --connect-timeout 60 --speed-time 120 "$1"
      else
        wget --quiet --timeout=120 --tries=3 -O - "$1"
      fi ;;
    *) cat -- "$1" ;;
  esac
}

# fetch NAME MAX_BYTES. The limit prevents a server from filling the disk. Messages omit the URL, which may have a password.
fetch() {
  { stream "${url%/}/$1" || : >"$work/.failed"; } | head -c "$(($2 + 1))" >"$work/$1" ||
    fail "cannot write to $bin_dir; check its free space"
  [ "$(wc -c <"$work/$1")" -le "$2" ] || fail "$1 is larger than expected; nothing was installed"
  [ ! -e "$work/.failed" ] ||
    fail "cannot download $1; check the connection and the URL, which on GitHub ends with releases/download/TAG"
}

# Sets version, name, size and checksum. The manifest has one field per line, and is parsed only after it is verified.
read_manifest() {
  fetch release.json 65536
  fetch release.json.sig 4096
  printf 'skein %s\n' "$key" >"$work/.signers"
  ssh-keygen -Y verify -f "$work/.signers" -I skein -n skein-release -s "$work/release.json.sig" <"$work/release.json" ||
    fail 'the release was changed, or signed by another key; nothing was installed. If the publisher has a new key, name it with --key'
  grep -q '^  "format": 1,$' "$work/release.json" || fail 'the release has a newer format; use its own install.sh'
  tr -d '",:' <"$work/release.json" | awk -v target="$target" '
    /^  version / { version = $2 }
    $1 == "{" { split("", file) }
    { file[$1] = $2 }
    $1 == "}" && file["kind"] == "executable" && file["target"] == target {
      print version, file["name"], file["sizeBytes"], file["sha256"]
      exit
    }' >"$work/.entry"
  read -r version name size checksum <"$work/.entry" || fail "the release has no executable for $target"
}

# An old release keeps its valid signature, so a server could offer it in place of the current one.
check_version() {
  if [ -n "$wanted" ]; then
    [ "$version" = "$wanted" ] || fail "the release has version $version instead of $wanted"
    return
  fi
  installed=$("$bin_dir/skein" version 2>/dev/null | awk '{ print $2; exit }')
  # With a tilde, a pre-release sorts before its release.
  printf '%s\n' "${installed:-0}" "$version" | tr - '~' | sort -c -V 2>/dev/null ||
    fail "the newer version $installed is installed; to downgrade, add --version $version"
}

print_next_step() {
  program=$(systemctl show --property ExecStart --value skein 2>/dev/null) || program=''
  program=${program#*path=}
  program=${program%% ;*}
  if [ -n "$program" ] && ! [ "$program" -ef "$bin_dir/skein" ]; then
    echo "Warning: the service runs $program, so a restart does not upgrade this node." >&2
    echo "Remove $bin_dir/skein. Then upgrade the package that owns $program, or name its directory with --bin-dir." >&2
    return
  fi
  echo "On a new server, run as root: $bin_dir/skein check, then $bin_dir/skein install. On an existing node: systemctl restart skein"
}

main() {
  read_arguments "$@"
  has ssh-keygen || fail 'verifying needs ssh-keygen; install the package openssh-client'
  case $(uname -sm) in
    'Linux x86_64') target=linux-x64 ;;
    'Linux aarch64') target=linux-arm64 ;;
    *) fail "Skein needs Linux on x86_64 or aarch64, but this is $(uname -sm)" ;;
  esac
  if [ -L "$bin_dir/skein" ] || [ -d "$bin_dir/skein" ]; then
    fail "$bin_dir/skein is a link or directory; upgrade the package that owns it, or choose another --bin-dir"
  fi
  # On the same file system, so that the final rename is atomic and does not disturb a running agent.
  { mkdir -p -- "$bin_dir" && work=$(mktemp -d -- "$bin_dir/.skein-install.XXXXXX"); } ||
    fail "cannot write to $bin_dir; run this script as root, or choose another --bin-dir"
  trap 'rm -rf -- "$work"' EXIT
  trap 'exit 1' HUP INT TERM

  read_manifest
  check_version
  fetch "$name" "$size"
  [ "$(sha256sum <"$work/$name")" = "$checksum  -" ] ||
    fail "$name does not have the checksum that was signed; nothing was installed"
  chmod 755 "$work/$name"
  "$work/$name" version >/dev/null || fail 'the executable does not run on this machine; nothing was installed'
  sync -f "$work/$name"
  mv -f -- "$work/$name" "$bin_dir/skein"
  echo "Installed skein $version as $bin_dir/skein."
  print_next_step
}

# Nothing runs before this line, so a truncated download of this script has no effect.
main "$@"
