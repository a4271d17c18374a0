import { defineWarning } from '../../../../framework/warning.ts'

export const replicaDirectoryUnused = defineWarning(
  {
    code: 'replica-dir-unused',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'The setting `--replica-dir` cannot be applied. If its disk is absent, the server holds no replicated volume.',
    remedy: 'Correct the stated cause, and restart Skein on that server.',
  },
  (directory: string | undefined, reason: string) => ({
    text: `${directory ? `--replica-dir ${directory} is not in use` : '--replica-dir was removed'}: ${reason}`,
  }),
)

export const storageNetworkMissing = defineWarning(
  {
    code: 'storage-network-missing',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'The server has no working interface in its storage network, so its volumes are not replicated in its site.',
    remedy: 'Connect the interface and give it an address in that network, or correct the setting storage-network.',
  },
  (network: string) => ({ text: `this server has no working interface in the storage network ${network}` }),
)

export const mirrorNotUpgraded = defineWarning(
  {
    code: 'mirror-not-upgraded',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary:
      "The process that serves the node's replicated volumes could not switch to the agent's release. The volumes keep working.",
    remedy:
      'Correct the stated cause before the next upgrade. Skein tries again at least once an hour, and when it restarts.',
  },
  (reason: string) => ({ text: `the mirror process still runs another release than the agent: ${reason}` }),
)

export const volumesOutgrowDisk = defineWarning(
  {
    code: 'volumes-outgrow-disk',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      "The PVCs' sizes exceed the disk, and less than 20% of it is free, or less than twice the volumes' growth of the last day.",
    remedy: 'Delete files in the largest volumes, purge deleted volumes, free other space, or enlarge the disk.',
  },
  (usage: string, trashed?: string) => ({
    text: `the volumes of this node can fill its disk: ${usage}`,
    remedy: `${trashed ? `run skein volumes purge ${trashed} if you do not need it, ` : ''}delete files or VolumeSnapshots of the largest volumes, free other space, or enlarge the disk`,
  }),
)

export const volumeWritesWait = defineWarning(
  {
    code: 'volume-writes-wait',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    summary: "Writes to volumes wait, because the node's disk is full. No write is lost.",
    remedy: 'Purge deleted volumes, free other space, or enlarge the disk. The writes then continue automatically.',
  },
  (pvcs: readonly string[], usage: string, largest: { pvc: string; folder?: string }, trashed?: string) => ({
    text: `writes to ${pvcs.slice(0, 3).join(', ')}${pvcs.length > 3 ? ' and more PVCs' : ''} wait for disk space: ${usage}`,
    remedy: `${trashed ? `run skein volumes purge ${trashed} if you do not need it, ` : ''}delete files or VolumeSnapshots of ${largest.pvc}, free other space, or enlarge the disk; no write is lost${largest.folder ? `. To delete files of ${largest.pvc}, stop its pods, and then delete them as root in ${largest.folder}` : ''}`,
  }),
)
