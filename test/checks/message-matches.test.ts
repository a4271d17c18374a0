import { expect, test } from 'bun:test'
import { findMessageMatches } from './message-matches.ts'
import { readSource } from './source-files.ts'
import { productFiles } from './syntax.ts'

/** For each file: how many matches it may have, and why a code cannot replace them. */
const exceptions: Record<string, [count: number, why: string]> = {
  // The one decoder of a format that is stored or sent as text.
  'agent/feature/data/history/api/obstacle-warning.ts': [1, 'an HTTP warning has only a text'],
  'agent/feature/data/history/model/operation-message.ts': [3, 'messages of operations in the replicated log'],
  'agent/feature/network/publish/annotations.ts': [1, 'the annotation skein.local/publish-status'],
  'api/server/pod/pod-streams.ts': [1, 'a tunnel is reset with a text only'],
  'mesh/mirror/header.ts': [1, 'the header of a metadata file'],
  'mesh/mirror/snapshots/catalog.ts': [1, 'the catalog of a snapshot store'],
  'mesh/tunnel/refusal.ts': [1, 'a tunnel is refused with a text only'],

  // Texts of other programs that come without a code.
  'agent/addon/addon.ts': [1, 'dlopen names a missing library only in its message'],
  'agent/cli/command-line.ts': [2, 'commander names an unknown command or flag only in its message'],
  'agent/feature/data/backup/volume/restic/repair.ts': [1, 'restic repair snapshots has no JSON output'],
  'agent/feature/data/backup/volume/restic/restic.ts': [3, 'restic has no exit code for a full disk or a broken cache'],
  'agent/feature/network/bgp/speaker/session-history.ts': [5, "BIRD's log"],
  'agent/feature/operations/dashboard/model/field-position.ts': [
    2,
    "Kubernetes' decoding errors name the field only in the message",
  ],
  'agent/feature/operations/alerts/applications/diagnosis/objects.ts': [
    1,
    "Kubernetes' events and conditions have no code for their cause",
  ],
  'agent/feature/operations/alerts/applications/diagnosis/blocked.ts': [
    2,
    "a namespace's conditions name what remains only in their message",
  ],
  'agent/feature/operations/evidence/agent-run.ts': [1, "the kernel's log"],
  'agent/feature/data/disk-health/kernel-log.ts': [3, "the kernel's log"],
  'agent/host/systemd/readiness.ts': [1, "finds the agent's last error in the journal, only to show it"],
  'agent/feature/data/history/commands/api-transports.ts': [1, "kubectl's standard error"],
  'agent/feature/network/ingress/haproxy/haproxy.ts': [
    4,
    "HAProxy's alerts, and the configuration lines that they point to",
  ],
  'agent/feature/network/ingress/haproxy/servers.ts': [1, "HAProxy's runtime API"],
  'agent/feature/data/volumes/image/btrfs/btrfs-image.ts': [1, 'the output of btrfs'],
  'agent/feature/data/volumes/image/btrfs/programs.ts': [1, 'the output of btrfs'],
  'agent/feature/data/volumes/image/btrfs/subvolumes.ts': [1, 'the output of btrfs'],
  'agent/network/host-firewall/firewalld.ts': [1, "firewall-cmd's output"],
  'agent/worker/image/images.ts': [2, 'containerd names a corrupt layer only in its message'],
  'agent/worker/image/pull-errors.ts': [3, "containerd gives a registry's outage and its refusal the same code"],
  'agent/worker/pod/plan/interrupted-start.ts': [1, 'containerd names the failed step of a start only in its message'],
  'agent/worker/repair/lost-layers.ts': [1, 'containerd has no code for a missing layer'],
  'agent/worker/repair/sandbox-probe.ts': [1, "the CRI has no codes for a CNI plugin's errors"],
  'agent/worker/runtime/orphaned-task.ts': [1, 'containerd names the task only in its message'],
  'agent/worker/runtime/systemd-slice.ts': [1, "systemd's error, as its command-line tools print it"],
  'agent/worker/volume/nfs.ts': [1, "the mount program's error"],
  'api/webhook/connection.ts': [1, "the TLS library lists a certificate's names in its message"],

  // No decision depends on the wording.
  'agent/feature/applications/k3s/aliases.ts': [
    1,
    "finds a flag's name in an error, to add the name that the user wrote",
  ],
  'agent/feature/sites/site-deployment/helm-advice.ts': [2, "adds advice to Helm's error"],
  'agent/feature/applications/helm/remedy.ts': [7, "adds advice to Helm's error"],
  'agent/config/config-files.ts': [
    3,
    "finds flag names and the user's values in an error, to add a file and line to it",
  ],
  'agent/framework/logging/text.ts': [1, 'escapes control characters'],
  'api/schema/validation/admissionregistration/policy.ts': [1, "validates a user's message field"],

  // Syntax and identifiers that contain a space.
  'agent/control/controller/certificate/signers.ts': [1, "Kubernetes' names of key usages"],
  'agent/feature/operations/dashboard/browser/cluster/collection.ts': [1, "Kubernetes' names of table columns"],
  'agent/feature/operations/dashboard/model/kubeconfig.ts': [1, 'PEM'],
  'agent/feature/operations/dashboard/server/dashboard-server.ts': [1, 'an HTTP header'],
  'agent/feature/network/ingress/haproxy/backends.ts': [1, "HAProxy's configuration syntax"],
  'agent/network/services/table.ts': [1, 'keys of the form KIND NAME'],
  'agent/worker/runtime/host-capabilities.ts': [1, '/proc/mounts'],
  'agent/worker/stats/usage.ts': [1, '/proc/stat'],
  'api/schema/cron/schedule.ts': [1, 'cron syntax'],
  'api/schema/warning/ingress-access.ts': [1, 'ModSecurity syntax'],
}

test('no decision depends on the wording of a message: use a code, an error class or a field', () => {
  const matches = findMessageMatches(new Map(productFiles().map((file) => [file, readSource(file)])))
  const byFile = Map.groupBy(matches, ({ file }) => file)
  const unlisted = matches.filter(({ file }) => byFile.get(file)!.length !== exceptions[file]?.[0])
  expect(unlisted.map(({ file, line, code }) => `${file}:${line}: ${code}`)).toEqual([])
  expect(Object.keys(exceptions).filter((file) => !byFile.has(file))).toEqual([])
}, 120_000)

test.each([
  ["message.startsWith('delete ')", 1],
  ["error.message?.toLowerCase().includes('timeout')", 1],
  ['/^(undo|restore) /.test(line)', 1],
  ['status.startsWith(reachedPrefix)', 1],
  ['reason === removedReason', 1],
  ["switch (error.message) { case 'gone': }", 1],
  ["['it is gone'].includes(reason)", 1],
  ["reason === 'CrashLoopBackOff'", 0],
  ["action.type === 'create pod'", 0],
  ['before.message !== message', 0],
  ["message.split('\\n')", 0],
])('%s has %d matches', (text, count) => {
  const constants = "export const reachedPrefix = 'reached: '\nexport const removedReason = 'this node was removed'"
  expect(
    findMessageMatches(
      new Map([
        ['a.ts', text],
        ['b.ts', constants],
      ]),
    ),
  ).toHaveLength(count)
})
