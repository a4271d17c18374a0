/** What a volume will be once it has a replica and automatic failover. Pure. */
import {
  type CopyPolicy,
  holdersOf,
  modeOf,
  type ReplicatedVolume,
  roomBytesFor,
  volumeSupportAnnotation,
} from '../../../../../api/object/volume-kind.ts'
import type { Node, PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { withMirrorPreference } from '../control/classes.ts'
import { nodesOf } from '../control/node-view.ts'
import { chooseFilesystem, sizeText, volumeFor } from '../control/objects.ts'
import { prefersMirror, readClass } from '../control/parameters.ts'
import type { HolderReport } from '../decision/holder-report.ts'
import { type MirrorObstacle, whyNotMirrored } from '../decision/mode.ts'
import type { Nodes } from '../decision/node-facts.ts'
import { canHold, place } from '../decision/placement.ts'
import type { ReportedVolume } from './failover.ts'

export type PlannedVolume = ReportedVolume | { refusal: string }

/** Plans the volumes of one site in turn, so that each gets only the space that the earlier ones leave. */
export class ProtectionPlanner {
  /** False before the cluster's first replicated volume. The plan then assumes that every server can hold a mirror. */
  readonly knowsSupport: boolean
  readonly #nodes: Nodes

  constructor(
    servers: readonly Node[],
    private readonly storageClass: StorageClass,
    private readonly nowMs: number,
  ) {
    this.#nodes = nodesOf(servers, nowMs)
    const unknown = servers.filter(({ metadata }) => !metadata?.annotations?.[volumeSupportAnnotation])
    for (const node of unknown)
      Object.assign(this.#nodes.get(nameOf(node))!, {
        modes: ['copied', 'mirrored'],
        freeBytes: Number.MAX_SAFE_INTEGER,
      })
    this.knowsSupport = unknown.length === 0
  }

  converted(claim: PersistentVolumeClaim, primary: string): PlannedVolume {
    const fixed = volumeFor(claim, this.storageClass, claim.spec!.volumeName!, primary)
    const volume = prefersMirror(this.storageClass) ? withMirrorPreference(fixed) : fixed
    const node = this.#nodes.get(primary)
    if (!node) return { refusal: `its node is not a full peer of the site` }
    // No node offers mirrors before the upgrade is confirmed.
    chooseFilesystem(volume.spec, undefined, node.modes.includes('mirrored'))
    if (!canHold(node, volume.spec)) return { refusal: `${primary} must ${requirements(volume)}` }
    node.freeBytes -= roomBytesFor(volume.spec)
    return this.#replicated(volume)
  }

  /** A volume that fails over already keeps its policy. */
  withFailover(volume: ReplicatedVolume): PlannedVolume {
    const { spec } = volume
    const policy: CopyPolicy = { ...spec.policy, failover: 'auto' }
    if (spec.mode === 'copied') policy.copies = Math.max(1, policy.copies)
    if (spec.mode === 'copied' && spec.policy.failover === 'manual') {
      policy.everySeconds = Math.min(policy.everySeconds, readClass(this.storageClass).policy.everySeconds)
      policy.maxLossSeconds = Math.max(policy.maxLossSeconds, 2 * policy.everySeconds)
    }
    return this.#replicated({ ...volume, spec: { ...spec, policy } })
  }

  /** What a `copied` volume becomes once its pods have restarted, or why it stays a copy. */
  mirrored(volume: ReplicatedVolume): ReportedVolume | MirrorObstacle {
    const obstacle = whyNotMirrored(volume.status, this.#nodes)
    if (obstacle && obstacle.code !== 'pending') return obstacle
    const mirrorReadiness = Object.fromEntries(holdersOf(volume.status).map((name) => [name, 'ready' as const]))
    const planned = this.#replicated(withMirrorPreference({ ...volume, status: { ...volume.status, mirrorReadiness } }))
    if (!('refusal' in planned) && planned.status.mirror) return planned
    return {
      code: 'no-room',
      reason: `the server with its copy must support mirrors (see skein check), and have ${sizeText(roomBytesFor(volume.spec))} free`,
    }
  }

  #replicated(volume: ReplicatedVolume): PlannedVolume {
    const { spec } = volume
    const status = { ...place(volume.status, spec, this.#nodes), populated: true }
    if (status.mirror) status.mirror = { ...status.mirror, state: 'current' }
    const replica = this.#nodes.get(
      (modeOf({ spec, status }) === 'mirrored' ? status.mirror?.peer : status.copies[0]) ?? '',
    )
    if (!replica) return { refusal: `a second server of the site must ${requirements(volume)}` }
    if (!holdersOf(volume.status).includes(replica.name)) replica.freeBytes -= roomBytesFor(spec)
    const { epoch } = status
    const holder = { volume: nameOf(volume), node: replica.name, epoch, capacityBytes: spec.sizeBytes }
    const report: HolderReport = status.mirror
      ? { ...holder, role: 'mirror', mirror: { state: 'in-sync' } }
      : {
          ...holder,
          role: 'copy',
          newest: { epoch, sequence: 1, takenAtMs: this.nowMs },
          lagSeconds: spec.policy.everySeconds,
        }
    return { ...volume, status, reports: [report] }
  }
}

const requirements = ({ spec }: ReplicatedVolume): string =>
  `be ready, support ${spec.mode} volumes (see skein check), and have ${sizeText(roomBytesFor(spec))} free`
