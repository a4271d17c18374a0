import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type MeshFiles, meshFilesAt } from '../../mesh/node/files.ts'

/** The paths in a node's data directory, defined once so that backup, uninstall and tests agree. */
export interface DataDirectory extends MeshFiles {
  root: string
  /** A recovery key for which no other file was named. It stays until an administrator moves it away. */
  recoveryKey: string
  /** Where other recovery keys were written on this server, one path in each line. */
  recoveryKeyPaths: string
  /** An edge node's list of members. It has this file instead of a keyring. */
  roster: string
  /** The API objects that an edge node has read, for a start without a connection. */
  apiCache: string
  /** The node's name, number and cluster settings: see NodeAssignment. */
  assignment: string
  /** A join token for the first start, left by `skein install`. */
  joinToken: string
  /** Why the last join was refused. */
  joinRefusal: string
  /** The record of which alerts were sent to which receivers. */
  notified: string
  /** The bytes written to each flash disk in the last days. It may be deleted. */
  diskWrites: string
  /** Issued certificates and revocations that are not in the replicated store yet, one file each. */
  pendingUsers: string
  /** The versions of the auto-applied manifests that this node's files last matched. */
  manifestVersions: string
  /** The last valid settings of registries.yaml, with their passwords. */
  savedRegistries: string
  /** The node settings from the cluster that this node starts with, and their trial. */
  clusterSettings: string
  servingCertificate: string
  /** The administrator's kubeconfig of `skein kubectl`. It is created at first use. */
  kubeconfig: string
  /** The address of the web dashboard. The file exists while the dashboard is enabled. */
  page: string
  pageCertificate: string
  /** The history of this disk, and what this node remembers of its peers' disks. It is deleted with the view. */
  ancestry: string
  /** Which damaged file was last set aside, and when. */
  lastRepair: string
  /** A temporary copy of the log and the view for a support bundle. It contains Secrets, so it stays in the data directory. */
  stateCopy: string
  /** The changes that this node's site made while it was cut off, until they are merged. */
  branch: string
  /** This node's replica of its site's log. A restore of the cluster keeps it. */
  siteLog: string
  /** A marker file. It exists from `skein node reset-log` until the next start. */
  resetOrder: string
  /** A pending recovery request. It exists from `skein recover` until the start that performs it. */
  recoveryOrder: string
  /** Encrypted snapshots of the cluster. They are kept when the node is removed. */
  snapshots: string
  /** A marker file. It exists from a restore or recovery until a snapshot of the new state is taken. */
  snapshotDue: string
  /** A marker file in a cluster that was restored for practice, and must not write to the real cluster's destinations. */
  practice: string
  /** The unpacked runtime payload. */
  payload: string
  /** The executables of an upgrade and of its rollback, and the state of the switch between them. */
  upgrade: string
  /** containerd, pods, volumes, container logs. */
  worker: string
  /** The folders of local-path volumes. They hold user data, which outlives the node's state. */
  volumes: string
  /** The images of `copied` and `mirrored` volumes, on the same disk as the local-path volumes. */
  volumeImages: string
  /** containerd's registry configuration: the user's certificates and mirrors. */
  registries: string
  network: string
  /** The traffic of the last days, by purpose. */
  traffic: string
  /** The addresses and ports of the clients at this node's pool addresses. It may be deleted. */
  connections: string
  /** The resource usage of the last 24 hours, one file for each hour. */
  usage: string
  /** When the addresses and workloads of this node's site served, in the last 30 days. */
  availability: string
  /** Crashes and stops of this node and its neighbours, with their last log lines. */
  evidence: string
  /** The agent's current run and, once known, why it ended. */
  agentRun: string
  /** The addresses of the members on this node's local network. */
  neighbours: string
  /** The audit log of this node's API server. */
  audit: string
  /** Image archives loaded at start. */
  images: string
  /** Static pod manifests. They belong to the user, and are kept when the node is removed. */
  manifests: string
  /** Sockets and locks; short, since a unix socket's path has at most 107 bytes. */
  run: string
  statusSocket: string
  /** The Unix socket for admin calls, see admin-rpc.ts. */
  adminSocket: string
}

export const volumeImagesName = '.images'

export const defaultDataDirectory = '/var/lib/skein'

export function dataDirectoryAt(root: string): DataDirectory {
  const below = (...names: string[]) => join(root, ...names)
  return {
    ...meshFilesAt(root),
    root,
    recoveryKey: below('identity', 'recovery-key'),
    recoveryKeyPaths: below('identity', 'recovery-key-paths'),
    roster: below('identity', 'roster.json'),
    apiCache: below('view', 'api-cache'),
    assignment: below('identity', 'place.json'),
    joinToken: below('identity', 'join-token'),
    joinRefusal: below('identity', 'join-refusal'),
    notified: below('identity', 'notified.json'),
    diskWrites: below('identity', 'disk-writes.json'),
    pendingUsers: below('identity', 'pending-users'),
    manifestVersions: below('identity', 'manifest-versions.json'),
    savedRegistries: below('identity', 'registries.json'),
    clusterSettings: below('identity', 'settings.json'),
    servingCertificate: below('identity', 'serving.json'),
    kubeconfig: below('identity', 'kubeconfig.yaml'),
    page: below('identity', 'page.json'),
    pageCertificate: below('identity', 'page-serving.json'),
    ancestry: below('view', 'ancestry.json'),
    lastRepair: below('view', 'last-repair.json'),
    stateCopy: below('view', 'support-copy'),
    branch: below('branch'),
    siteLog: below('site-log'),
    resetOrder: below('view', 'reset-log'),
    recoveryOrder: below('view', 'recover.json'),
    snapshots: below('snapshots'),
    snapshotDue: below('identity', 'snapshot-due'),
    practice: below('identity', 'practice'),
    payload: below('payload'),
    upgrade: below('upgrade'),
    worker: below('worker'),
    volumes: below('worker', 'storage'),
    volumeImages: below('worker', 'storage', volumeImagesName),
    registries: below('worker', 'certs.d'),
    network: below('network'),
    traffic: below('network', 'traffic.json'),
    connections: below('network', 'connections.json'),
    usage: below('worker', 'usage'),
    availability: below('worker', 'availability.jsonl'),
    evidence: below('worker', 'evidence'),
    agentRun: below('worker', 'agent-run.json'),
    neighbours: below('network', 'neighbours.json'),
    audit: below('audit'),
    images: below('images'),
    manifests: below('manifests'),
    run: below('run'),
    statusSocket: below('run', 'status.sock'),
    adminSocket: below('run', 'admin.sock'),
  }
}

/** The names that `skein lock` uses in a directory. Code outside that feature must not take locked data for missing data. */
export const lockNames = {
  /** What a node needs while it is locked. It is not encrypted, and has the same path before and after unlocking. */
  boot: '.skein-lock',
  /** The encrypted copy while it is being written. */
  partial: '.skein-encrypting',
  /** The encrypted data. Unlocking mounts it over its parent directory. */
  encrypted: '.skein-encrypted',
  /** The original files, from the verification of their copy until they are erased. */
  clear: '.skein-clear',
} as const

/** Whether the directory's data is encrypted and not mounted. */
export function isLocked(directory: string): boolean {
  return [lockNames.encrypted, lockNames.clear].some((name) => existsSync(join(directory, name)))
}

export const lockedReason = (root: string): string =>
  `${root} is encrypted and locked: run skein unlock with the recovery key, or let the running node unlock it`

export function assertUnlocked(root: string): void {
  if (isLocked(root)) throw new Error(lockedReason(root))
}
