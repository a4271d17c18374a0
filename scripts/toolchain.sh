# Sourced by the scripts beside it: checks the machine, finds the Bun that package.json names, or gets it through npm into a private
# place, and sets BUN. npm itself comes by apt where it is missing. Nothing outside the cache is changed, but for apt.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
bun_version=$(sed -n 's/.*"packageManager": "bun@\([0-9.]*\)".*/\1/p' "$root/package.json")
cache=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/skein

say() { printf '%s\n' "$*" >&2; }

# check_machine: exits unless Skein can be built here. Sets architecture (Debian's name) and bun_package.
check_machine() {
  local problem= glibc program
  case $(uname -s)/$(uname -m) in
    Linux/x86_64) architecture=amd64 bun_package=@oven/bun-linux-x64 ;;
    Linux/aarch64) architecture=arm64 bun_package=@oven/bun-linux-aarch64 ;;
    Linux/*)
      say "Skein is built on 64-bit x86 or ARM, and this machine is $(uname -m). Build it on another machine, with --target."
      exit 2
      ;;
    *) problem="this machine runs $(uname -s)" ;;
  esac
  glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) || glibc=
  case $glibc in
    '') problem=${problem:-this machine has another C library} ;;
    'glibc 2.'[12]? | 'glibc 2.3'[0-3]) problem="this machine has $glibc" ;;
  esac
  if [ -n "$problem" ]; then
    say "Skein is built on Linux with glibc 2.34 or later, and $problem. Build it in a container, with Docker or Podman:"
    say '  docker build --file scripts/Containerfile --output dist .'
    exit 2
  fi
  for program in tar gzip sha256sum; do
    command -v $program >/dev/null || { say "the build needs the program $program: install it"; exit 2; }
  done
}

# as_root COMMAND...: for apt, which only root may use.
as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"
  elif command -v sudo >/dev/null; then sudo "$@"
  else say "this needs root (or sudo): $*"; return 1
  fi
}

# need_packages PACKAGE...: installs those that dpkg does not know as installed. With may_install=no, it fails instead.
need_packages() {
  local package missing=()
  command -v apt-get >/dev/null || { say "this machine has no apt, so it cannot install Debian's $*"; return 1; }
  for package in "$@"; do
    case $(dpkg-query --show --showformat='${Status}' "$package" 2>/dev/null) in
      *' installed') ;;
      *) missing+=("$package") ;;
    esac
  done
  [ ${#missing[@]} = 0 ] && return
  [ "${may_install:-yes}" = yes ] || { say "this needs: apt-get install ${missing[*]}"; return 1; }
  say "installing ${missing[*]}"
  local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 -o Acquire::Retries=3
    -o Dpkg::Use-Pty=0)
  local report
  # The lists that are there may do, e.g. where the mirror stands still and its date is past.
  report=$(as_root "${apt[@]}" update 2>&1 </dev/null) || say "apt-get update failed, continuing: $report"
  report=$(as_root "${apt[@]}" install -y --no-install-recommends "${missing[@]}" 2>&1 </dev/null) ||
    { say "$report"; return 1; }
}

# locked_bun_hash: of this machine's Bun. It is empty until scripts/lock has seen a new version of Bun.
locked_bun_hash() {
  sed -n "s/^bun bun $bun_version $architecture \([0-9a-f]*\) .*/\1/p" "$root/scripts/inputs.lock"
}

# use_bun FILE: sets BUN, unless FILE differs from the lock file.
use_bun() {
  local hash
  hash=$(locked_bun_hash)
  [ -z "$hash" ] || [ "$(sha256sum <"$1")" = "$hash  -" ] ||
    { say "$1 is not the Bun of scripts/inputs.lock: it is damaged, or the disk is full"; return 1; }
  BUN=$1
}

find_bun() {
  local prefix=$cache/bun-$bun_version program=node_modules/$bun_package/bin/bun fresh status=0
  if [ "$(bun --version 2>/dev/null)" = "$bun_version" ]; then BUN=$(command -v bun); return; fi
  BUN=$prefix/$program
  [ -e "$prefix/verified" ] && [ -x "$BUN" ] && [ -s "$BUN" ] && return
  if ! use_bun "$BUN" 2>/dev/null || [ ! -x "$BUN" ]; then
    command -v npm >/dev/null || need_packages npm ca-certificates ||
      { say "install npm, or put Bun $bun_version on the PATH"; return 1; }
    say "getting Bun $bun_version"
    # The program appears only when it is complete, because another build may be looking for it.
    mkdir -p "${BUN%/*}" && fresh=$(mktemp -d "$prefix.new-XXXXXX") || return 1
    # The package `bun` fetches the program in a postinstall step, which npm blocks in some set-ups. This one needs none.
    npm install --prefix "$fresh" --no-save --ignore-scripts --no-audit --no-fund --loglevel=error \
      "$bun_package@$bun_version" </dev/null >&2 && use_bun "$fresh/$program" && mv -f "$BUN" "$prefix/$program" || status=1
    rm -rf "$fresh"
    [ $status = 0 ] || return 1
    BUN=$prefix/$program
  fi
  touch "$prefix/verified"
}

# open_saved_inputs FILE: unpacks the archive of `--save-inputs` for this run, and takes Bun and the npm packages from it.
open_saved_inputs() {
  [ -f "$1" ] || { say "--inputs: there is no file $1"; return 1; }
  mkdir -p "$cache" && SKEIN_SAVED_INPUTS=$(mktemp -d "$cache/inputs-XXXXXX") || return 1
  export SKEIN_SAVED_INPUTS
  trap 'rm -rf "$SKEIN_SAVED_INPUTS"' EXIT
  tar --extract --no-same-owner --file "$(realpath "$1")" --directory "$SKEIN_SAVED_INPUTS" || return 1
  [ "$(sha256sum <"$SKEIN_SAVED_INPUTS/inputs.lock")" = "$(sha256sum <"$root/scripts/inputs.lock")" ] ||
    { say "$1 was saved for another scripts/inputs.lock: check out the commit of its release"; return 1; }
  [ -e "$SKEIN_SAVED_INPUTS/bun/$architecture/bun" ] ||
    { say "$1 was saved on another architecture than $architecture: build on that architecture"; return 1; }
  use_bun "$SKEIN_SAVED_INPUTS/bun/$architecture/bun" || return 1
  rm -rf "${root:?}/node_modules" && mv "$SKEIN_SAVED_INPUTS/node_modules" "$root/"
}

# option_value NAME ARGUMENT...: prints the value of `NAME VALUE` or `NAME=VALUE`.
option_value() {
  local name=$1
  while shift; do
    case ${1:-} in
      "$name") printf '%s' "${2:-}" ;;
      "$name="*) printf '%s' "${1#*=}" ;;
    esac
  done
}

check_machine
# Bun then trusts the CAs that are installed on this machine, as npm's other clients and Go do.
export NODE_USE_SYSTEM_CA=1
inputs=$(option_value --inputs "$@")
if [ -n "$inputs" ]; then open_saved_inputs "$inputs" || exit 1
else find_bun || { say "cannot get Bun $bun_version"; exit 1; }
fi
# Scripts and tests start bun by its name.
export PATH="$(dirname "$BUN"):$PATH"

# need_lab_packages: what tests and quick start use beside skein itself, which needs nothing but the kernel.
need_lab_packages() {
  local program missing=()
  if command -v apt-get >/dev/null; then need_packages ca-certificates conntrack curl e2fsprogs iproute2 kmod mount nftables procps util-linux zstd
  else
    for program in curl ip mke2fs modprobe mount nft nsenter ps zstd; do command -v $program >/dev/null || missing+=($program); done
    [ ${#missing[@]} = 0 ] || { say "install these programs first: ${missing[*]}"; return 1; }
  fi
  need_kubectl
}

# need_real_host_packages: installs what builds the kernel and the disks of the lab's real hosts.
need_real_host_packages() {
  need_packages mmdebstrap debian-archive-keyring gcc libc6-dev make flex bison bc xz-utils
  [ ! -e /dev/kvm ] || need_packages qemu-system-x86
}

# need_debian_mirror: Ubuntu's apt sources name no Debian mirror, but this package does. Only minimal images lack it.
need_debian_mirror() {
  if [ -z "${SKEIN_DEBIAN_MIRROR:-}" ] && grep -qs '^ID.*ubuntu' /etc/os-release; then
    need_packages ca-certificates python-apt-common
  fi
}

# quick_build: dist/skein with Debian's container runtime, and the packages and images of the demo's scene.
quick_build() {
  need_debian_mirror
  # A pipeline runs both at once. A background job would ignore Ctrl-C.
  { need_lab_packages && "$BUN" "$root/scripts/main-job/download.ts"; } >&2 | SKEIN_PAYLOAD=demo "$root/scripts/build"
  need_kubectl
}

# need_kubectl: unpacks Debian's kubectl into the cache if there is none on the PATH. Needs no root.
need_kubectl() {
  local folder
  command -v kubectl >/dev/null && return
  install_dependencies && folder=$("$BUN" "$root/scripts/testing/kubectl.ts") && export PATH=$folder:$PATH
}

# install_dependencies [FLAG...]: as bun.lock has them.
install_dependencies() {
  [ -z "${SKEIN_SAVED_INPUTS:-}" ] || return 0
  (cd "$root" && "$BUN" install --frozen-lockfile --ignore-scripts --silent "$@" </dev/null) || { say 'bun install failed'; return 1; }
}
