/**
 * When a server of a site counts as fenced: its guarded pods are frozen or gone, and stay so until it has read the site log.
 *
 * A verdict on a Node cannot prove this, because the cable may be back by the time that a controller acts on it. The
 * proof is a record in the site log, which the server itself must delete before it thaws a pod.
 */
import type { RecordChange, SiteRecord } from '../../framework/state/site-logs.ts'

export const fencePrefix = 'fences/'

/** The value under `fences/NODE`. Only the feature `fencing` writes it. */
export interface Fence {
  /** False while `fencedAfterMs` is running. */
  isComplete: boolean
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
