# Sourced by scripts/quickstart and scripts/test, before they download anything: what real containers need from this machine.

# has_full_root: root with CAP_NET_ADMIN (bit 12) and CAP_SYS_ADMIN (bit 21), outside a user namespace, and with
# writable kernel settings. Root in a container has all that only if the container is privileged.
has_full_root() {
  local capabilities
  capabilities=$(sed -n 's/^CapEff:\s*//p' /proc/self/status)
  [ "$(id -u)" = 0 ] && ((16#$capabilities >> 12 & 16#$capabilities >> 21 & 1)) &&
    { [ ! -e /proc/self/uid_map ] || grep -q 4294967295 /proc/self/uid_map; } && [ -w /proc/sys/net/ipv4/ip_forward ]
}

is_overlay() { [ "$(stat --file-system --format=%T "$1")" = overlayfs ]; }

# check_lab_machine DIRECTORY: fails with the remedies if containers and replicated volumes cannot work there.
check_lab_machine() {
  local parent=${1%/*} problems=()
  ! is_overlay "$parent" ||
    problems+=("$parent is an overlay, which cannot hold the pods' own overlays. Start this container with --volume $parent.")
  [ -e "$1" ] || (($(stat --file-system --format='%a * %S' "$parent") >= 4 * 10 ** 9)) ||
    problems+=("The servers need 4 GB of free space in $parent.")
  [ -e /dev/loop-control ] ||
    problems+=("The volume needs loop devices. Run 'modprobe loop' on the host, and start a container with --volume /dev:/dev.")
  grep -qw btrfs /proc/filesystems || grep -qs /btrfs.ko "/lib/modules/$(uname -r)/modules.dep" ||
    problems+=("The volume needs btrfs in the kernel. Run 'modprobe btrfs' on the host.")
  [ ${#problems[@]} = 0 ] && return
  printf '%s\n' 'A cluster with real containers cannot run here.' "${problems[@]}" \
    'A container needs: --privileged --init --cgroupns=host --volume /tmp --volume /var/tmp --volume /dev:/dev --volume /lib/modules:/lib/modules:ro' \
    'As an ordinary user, scripts/quickstart and scripts/test run without containers.' >&2
  return 1
}
