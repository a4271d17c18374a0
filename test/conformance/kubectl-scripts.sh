#!/usr/bin/env bash
# Runs the functions of Kubernetes' test/cmd whose names fit $WANTED, in a copy of its source. kubectl has a context "test".
source hack/lib/init.sh
source hack/lib/test.sh
source test/cmd/legacy-script.sh
kube::util::ensure-temp-dir
kube::util::ensure-gnu-sed
trap 'stop-proxy; rm -rf "$KUBE_TEMP"' EXIT

eval "recorded_$(declare -f record_command)"
record_command() {
  if [[ $1 =~ $WANTED ]]; then recorded_record_command "$@"; fi
}

# A function would end at its first failure, and hide the hundreds of checks after it. It goes on, and each failure is told.
builtin set +o errexit
strict_at=
set() {
  case "$*" in
    '-o errexit' | -e*) strict_at=$BASH_SUBSHELL ;;
    '+o errexit' | +e*) strict_at= ;;
    *) builtin set "$@" ;;
  esac
}
trap '[[ $strict_at == "$BASH_SUBSHELL" && ${BASH_SOURCE[0]} == */test/cmd/* ]] && echo "Failed at ${BASH_SOURCE[0]##*/}:$LINENO"' ERR

CONTEXT=test
ALLOW_SKEW=1
SUPPORTED_RESOURCES=('*')
runTests
echo Finished
