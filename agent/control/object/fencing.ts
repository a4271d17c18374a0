/**
 * When a server of a site counts as fenced: its guarded pods are frozen or gone, and stay so until it has read the site log.
 *
 * A verdict on a Node cannot prove this, because the cable may be back by the time that a controller acts on it. The
 * proof is a record in the site log, which the server itself must delete before it thaws a pod.
 */

import type { KubernetesObject } from '../../../api/object/object.ts'
import type { RecordChange, SiteRecord } from '../../framework/state/site-logs.ts'

export const fencePrefix = 'fences/'

/** Why a server that is alive cannot run its pods. */
export interface Fault {
  kind: 'disk' | 'node'
  reason: string
}

/** The value under `fences/NODE`. Only the features `fencing` and `yield` write it. */
export interface Fence {
  /** Distinguishes it from an earlier fence of the same server. */
  id?: string
  /** False while `fencedAfterMs` is running. */
  isComplete: boolean
  /** The first stage, for a lease from grants only: the pods are frozen unless the guard hangs. */
  leaseEnded?: boolean
  /** The server has asked for this fence, and keeps it while it has a fault. */
  yielded?: Fault
}

/**
 * Undefined unless the node is fenced. Otherwise a precondition: add it to the commit that takes a volume or an ordinal
 * from the node, so that the commit fails if the node has returned. Ask again until it is defined.
 *
 * @param fences `list(fencePrefix)` of the site log. They may be outdated.
 */
export function fencedPrecondition(fences: readonly SiteRecord<Fence>[], node: string): RecordChange | undefined {
  const fence = fences.find(({ key }) => key === fencePrefix + node)
  return fence?.value.isComplete ? { key: fence.key, version: fence.version } : undefined
}

/**
 * On a Node whose lease has ended, as `STAGE,TIME,ID[,disk-failed]`. The site's servers copy it from their log, so that controllers need not poll.
 * It starts a failover in bound namespaces, but proves nothing.
 */
export const fenceAnnotation = 'skein.local/fence'

export interface FenceMark {
  id: string
  isComplete: boolean
  /** When this store first got the mark, in milliseconds since the epoch. */
  atMs: number
  hasFailedDisk?: boolean
}

export const formatFenceMark = ({ id, isComplete, atMs, hasFailedDisk }: FenceMark): string =>
  [
    isComplete ? 'complete' : 'lease-ended',
    new Date(atMs).toISOString(),
    id,
    ...(hasFailedDisk ? ['disk-failed'] : []),
  ].join()

/** Undefined if the annotation is absent or malformed. */
export function fenceMarkOf(node: KubernetesObject | undefined): FenceMark | undefined {
  const text = node?.metadata?.annotations?.[fenceAnnotation]
  if (text === undefined) return undefined
  const [stage, time = '', id = '', cause] = text.split(',')
  const atMs = Date.parse(time)
  return Number.isNaN(atMs)
    ? undefined
    : { id, isComplete: stage === 'complete', atMs, ...(cause === 'disk-failed' && { hasFailedDisk: true }) }
}

export const isSameFence = (one: KubernetesObject, other: KubernetesObject): boolean =>
  fenceMarkOf(one)?.id === fenceMarkOf(other)?.id
