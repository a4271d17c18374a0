import type { LostWrites, ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { defineWarning } from '../../../../framework/warning.ts'
import { lossWarningId } from '../decision/loss-record.ts'
import { enlargement, type Fullness } from '../shared/fullness.ts'
import { periodText } from '../shared/text.ts'

const regionsText = (count: number): string => `${count} region${count === 1 ? '' : 's'}`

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
  (pvc: string, peer?: string, isPeerDown = false) => ({
    object: pvc,
    text: `the PVC ${pvc} cannot fail over, because ${peer ? `its mirror on ${peer} is outdated` : 'it has no mirror'}`,
    remedy: peer
      ? `${isPeerDown ? `start ${peer}, and keep it` : `keep ${peer}`} running, with room on its disk, until the mirror has resynchronized`
      : 'add a server to the site',
  }),
)

export const volumeNotMirrored = defineWarning(
  {
    code: 'volume-not-mirrored',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    plural: 'PVCs have no mirror',
    summary:
      'A protected volume has only a copy, which may lack acknowledged writes. If its primary dies, it waits for that server or for skein volumes promote.',
    remedy: 'Correct the stated cause. Skein then adds the mirror.',
  },
  (pvc: string, reason: string) => ({
    object: pvc,
    text: `the PVC ${pvc} cannot fail over, because it has no mirror: ${reason}`,
  }),
)

export const volumeMirrorDamaged = defineWarning(
  {
    code: 'volume-mirror-damaged',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      "The weekly check of a mirror found regions that differ or cannot be read, and could not tell which server's image is intact.",
    remedy:
      "Check both servers' disks, and verify the data with the application's own tools. To return to a backup, see skein volumes restore.",
  },
  (pvc: string, count: number) => ({
    object: pvc,
    text: `the PVC ${pvc} has ${regionsText(count)} with damage that its mirror could not repair`,
  }),
)

export const volumeMirrorRepaired = defineWarning(
  {
    code: 'volume-mirror-repaired',
    part: 'risk',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The weekly check of a mirror repaired damaged blocks from the other server. A disk may be failing.',
    remedy: "Check both servers' disks with smartctl and dmesg. The warning ends with a check that finds no damage.",
  },
  (pvc: string, count: number, nodes: readonly string[]) => ({
    object: pvc,
    text: `the mirror of the PVC ${pvc} has repaired ${regionsText(count)}, so a disk of ${nodes.join(' or ')} may be failing`,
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
  (
    pvc: string,
    node: string,
    hasCopy: boolean,
    failover?: 'due' | 'overdue' | 'lossless' | 'no-mirror' | 'outdated' | 'waived',
  ) => {
    const [namespace, name] = pvc.split('/')
    const promote = `skein volumes promote ${pvc}`
    const remedies = {
      due: `wait a minute for the failover, or start ${node}`,
      overdue: `see what delays the failover with skein why pvc/${name} -n ${namespace}. Start ${node}, or accept a loss with ${promote}`,
      lossless: `start ${node}, or run ${promote}, which loses no write without --force. An automatic failover waits for a pod that needs the PVC and can run beside its mirror`,
      'no-mirror': `start ${node}, which loses nothing, or accept a loss with ${promote}`,
      outdated: `start ${node}, which loses nothing, or accept a loss with ${promote} --force`,
      waived: `start ${node}, or make sure that it is off and run ${promote} --force, which loses what it wrote after the two lost contact`,
    }
    const replica =
      hasCopy &&
      { 'no-mirror': 'copy', outdated: 'outdated mirror', waived: 'mirror, without a third vote,' }[failover as string]
    return {
      object: pvc,
      text: `the PVC ${pvc} is unavailable, because its primary ${node} is down${replica ? ` and its ${replica} may lack acknowledged writes` : ''}`,
      remedy:
        hasCopy && failover
          ? remedies[failover]
          : `start ${node}, or ${hasCopy ? `run ${promote}` : 'restore a backup'}`,
    }
  },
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
  (name: string, node: string, epoch: number, pvc?: string) => ({
    subject: name,
    text: `the volume image ${name} on ${node} is orphaned${pvc ? `, and may have the newest data of the PVC ${pvc}` : ''}`,
    remedy: `${pvc ? `prefer another node's image with an epoch above ${epoch}: see skein volumes list. Otherwise read it with skein volumes clone ${pvc} --from-orphan ${name} --to ${pvc.split('/')[1]}-recovered --node ${node}; ` : ''}if you do not need its data, run skein volumes purge ${name} --orphan --node ${node}`,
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
