import type { LostWrites, ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { defineWarning } from '../../../../framework/warning.ts'
import { lossWarningId } from '../decision/loss-record.ts'
import { enlargement, type Fullness } from '../shared/fullness.ts'
import { periodText } from '../shared/text.ts'

export const volumeWithoutCopy = defineWarning(
  {
    code: 'volume-without-copy',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['volume-replica'],
    plural: 'PVCs lack a copy',
    summary: 'A replicated volume has fewer copies than its StorageClass asks for.',
    remedy:
      'Add a server, or free disk space on another node. Run skein check there to see whether it can hold volumes.',
  },
  (pvc: string, count: number, wanted: number, down: readonly string[] = []) => ({
    object: pvc,
    text: `the PVC ${pvc} has ${count === 0 ? 'no copy' : `only ${count} of ${wanted} copies`}`,
    remedy:
      down.length > 0
        ? `start ${down.join(' and ')}`
        : "add a server to the primary's site, or free disk space on another node",
  }),
)

export const volumeCopyStale = defineWarning(
  {
    code: 'volume-copy-stale',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'named-node', 'cpu'],
    asConsequence: 'redundant',
    summary: 'A copy is behind by more than three intervals and five minutes, or its first transfer fails.',
    remedy: "Check the copy's node, the connection to it, and the rate limit of the StorageClass.",
  },
  (pvc: string, node: string, state: string, error?: string) => ({
    object: `${pvc}@${node}`,
    aboutNodes: [node],
    text: `the copy of the PVC ${pvc} on ${node} is ${state}${error ? `: ${error}` : ''}`,
  }),
)

export const volumeMirrorDegraded = defineWarning(
  {
    code: 'volume-mirror-degraded',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['volume-replica'],
    plural: 'PVCs cannot fail over',
    summary: 'A mirrored volume has no current mirror, so it cannot fail over.',
    remedy:
      "If the mirror's node is up, wait until the mirror has resynchronized. Otherwise bring that node back, or add a server to the site.",
  },
  (pvc: string, peer?: string) => ({
    object: pvc,
    text: `the PVC ${pvc} cannot fail over, because ${peer ? `its mirror on ${peer} is outdated` : 'it has no mirror'}`,
    remedy: peer ? `keep ${peer} running until the mirror has resynchronized` : 'add a server to the site',
  }),
)

export const volumeNotMirrored = defineWarning(
  {
    code: 'volume-not-mirrored',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A protected volume has only a copy, although both servers have DRBD or the volume had a mirror before.',
    remedy: 'Correct the stated cause, and run skein protect NAMESPACE.',
  },
  (pvc: string, reason: string) => ({
    object: pvc,
    values: { NAMESPACE: pvc.split('/')[0]! },
    text: `the PVC ${pvc} has no mirror, so a failover would lose its last writes: ${reason}`,
  }),
)

export const volumeMirrorFrozen = defineWarning(
  {
    code: 'volume-mirror-frozen',
    severity: 'critical',
    scope: 'node',
    causedBy: ['volume-replica'],
    asConsequence: 'with-remedy',
    summary: 'Writes to a mirrored volume wait, because its primary reaches neither the mirror nor quorum.',
    remedy: 'Restore either connection. If the other server is off, run skein volumes promote --force on this node.',
  },
  (pvc: string, node: string) => ({
    object: pvc,
    text: `writes to the PVC ${pvc} wait, because ${node} reaches neither the mirror nor quorum`,
    remedy: `if the other server is off, run skein volumes promote ${pvc} --to ${node} --force --node ${node}`,
  }),
)

export const volumeSplitBrain = defineWarning(
  {
    code: 'volume-split-brain',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    summary: 'Both servers of a mirrored volume have written after a forced promotion. Both versions are kept.',
    remedy: 'Wait until the mirror has set its version aside, then see skein volumes show VOLUME.',
  },
  (pvc: string) => ({
    object: pvc,
    values: { VOLUME: pvc },
    text: `both servers have written to the PVC ${pvc}, so it is not mirrored`,
  }),
)

export const volumePrimaryDead = defineWarning(
  {
    code: 'volume-primary-dead',
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['volume-primary'],
    asConsequence: 'with-remedy',
    plural: 'PVCs are unavailable',
    summary: 'The primary of a replicated volume is down, and the volume has not failed over.',
    remedy: 'Start the server, or run skein volumes promote.',
  },
  (pvc: string, node: string, hasCopy: boolean, siteFailover?: 'due' | 'overdue') => ({
    object: pvc,
    text: `the PVC ${pvc} is unavailable, because its primary ${node} is down`,
    remedy:
      hasCopy && siteFailover
        ? siteFailover === 'due'
          ? `wait a minute for the failover, or start ${node}`
          : `see what delays the failover with skein why pvc/${pvc.split('/')[1]} -n ${pvc.split('/')[0]}. Start ${node}, or accept a loss with skein volumes promote ${pvc}`
        : `start ${node}, or ${hasCopy ? `run skein volumes promote ${pvc}` : 'restore a backup'}`,
  }),
)

export const volumePrimaryUnresponsive = defineWarning(
  {
    code: 'volume-primary-unresponsive',
    severity: 'warning',
    scope: 'node',
    causedBy: ['named-node'],
    asConsequence: 'with-remedy',
    summary:
      "The primary's address answers ARP, but its agent does not respond. The volume is not copied, and does not fail over.",
    remedy:
      'Restart Skein on the primary. If the server is off and its firmware answers ARP, run skein volumes promote --force.',
  },
  (pvc: string, node: string) => ({
    object: pvc,
    peer: node,
    text: `the PVC ${pvc} is neither copied nor failed over, because ${node} answers ARP but its agent does not respond`,
    remedy: `restart Skein on ${node}, where pods may still be writing. If ${node} is off, run skein volumes promote ${pvc} --force`,
  }),
)

export const volumeWritesLost = defineWarning(
  {
    code: 'volume-writes-lost',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    part: 'loss',
    summary:
      'A volume lacks any writes of the stated period, after a failover to a copy or a forced promotion. The warning stays until you acknowledge it.',
    remedy:
      'Recover the writes from the diverged version if the former primary returns. Then run skein status --acknowledge volume-writes-lost.',
  },
  (volume: ReplicatedVolume, lost: LostWrites, advice: string, isFirstHand: boolean, diverged?: string) => {
    const { code, subject } = lossWarningId(volume, lost)
    const { from, since, until, seconds } = lost
    const pvc = `${volume.spec.claim.namespace}/${volume.spec.claim.name}`
    const amount = seconds === undefined ? '' : `${periodText(seconds)} of `
    const period = since ? `between ${since} and ${until}` : `from an unknown time until ${until}`
    const cause = from
      ? `failed over from ${from} (more if that server was only isolated)`
      : 'was forced to continue with data that may be old'
    return {
      object: pvc,
      subject,
      loss: { volume: pvc, from: since, until, isFirstHand, server: from, advice, diverged },
      text: `the PVC ${pvc} may have lost ${amount}writes ${period}, when it ${cause}`,
      remedy: `${advice}. Check the data, then run skein status --acknowledge ${code} --subject ${subject}`,
    }
  },
)

export const volumeImageMissing = defineWarning(
  {
    code: 'volume-image-missing',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary:
      'The image file of a replicated volume is missing or cannot be mounted on its primary, so its pods do not start.',
    remedy:
      'Correct the stated cause, and check that the data disk is mounted. If the image is lost, run skein volumes promote VOLUME.',
  },
  (pvc: string, node: string, error?: string) => ({
    object: pvc,
    values: { VOLUME: pvc },
    text: `the image of the PVC ${pvc} is missing or unusable on ${node}${error ? `: ${error}` : ''}`,
  }),
)

export const volumeAwaitsHolder = defineWarning(
  {
    code: 'volume-awaits-holder',
    severity: 'critical',
    scope: 'node',
    causedBy: ['volume-replica'],
    summary:
      'The pods of a replicated volume do not start, because another node has newer data than the primary, or may have.',
    remedy:
      'Start that node, and promote its copy if it is newer. The warning names the commands that give its data up instead.',
  },
  (pvc: string, node: string, reason = 'another holder may have newer data') => ({
    object: pvc,
    text: `the PVC ${pvc} is not served by ${node}: ${reason}`,
  }),
)

export const volumeImageFailed = defineWarning(
  {
    code: 'volume-image-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'named-node'],
    summary: 'A node cannot create, mount, grow or verify its image of a replicated volume.',
    remedy: 'Correct the stated cause. The node retries automatically.',
  },
  (pvc: string, node: string, error: string, peer?: string) => ({
    object: pvc,
    aboutNodes: peer ? [peer] : undefined,
    text: `the PVC ${pvc} has a problem on ${node}: ${error}`,
  }),
)

export const volumeDiverged = defineWarning(
  {
    code: 'volume-diverged',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'A node has writes that the current primary lacks. They are kept as a diverged version until you purge it.',
    remedy: 'Read the version with skein volumes clone --diverged, then delete it with skein volumes purge --diverged.',
  },
  (pvc: string, node: string) => ({
    object: pvc,
    text: `${node} keeps a diverged version of the PVC ${pvc}, with writes that the primary lacks`,
    remedy: `see skein volumes show ${pvc}`,
  }),
)

export const volumeImageOrphaned = defineWarning(
  {
    code: 'volume-image-orphaned',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A node has a volume image that no Volume object assigns to it. Skein never deletes it automatically.',
    remedy:
      'It may have the newest data of its PVC. Read it with skein volumes clone --from-orphan, or delete it with skein volumes purge --orphan.',
  },
  (name: string, node: string, pvc?: string) => ({
    subject: name,
    text: `the volume image ${name} on ${node} is orphaned${pvc ? `, and may have the newest data of the PVC ${pvc}` : ''}`,
    remedy: `${pvc ? `read it with skein volumes clone ${pvc} --from-orphan ${name} --to ${pvc.split('/')[1]}-recovered --node ${node}; ` : ''}if you do not need its data, run skein volumes purge ${name} --orphan --node ${node}`,
  }),
)

export const volumeNearlyFull = defineWarning(
  {
    code: 'volume-nearly-full',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    signals: 'volume-full',
    summary: 'A replicated volume is more than 90% full. From 99% it is critical.',
    remedy: 'Increase spec.resources.requests.storage of the PVC, or delete files.',
  },
  (pvc: string, fullness: Fullness) => ({
    object: pvc,
    isCritical: fullness.isFull,
    text: `the PVC ${pvc} is ${fullness.isFull ? 'full, so writes fail' : 'more than 90% full'}`,
    remedy: `${enlargement(pvc, fullness)}, or delete files`,
  }),
)
