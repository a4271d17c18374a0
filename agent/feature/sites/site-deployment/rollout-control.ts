/** What the controllers of SiteDeployments and SiteStacks have in common. */

import { ApiError } from '../../../../api/object/api-error.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { shortened } from '../../../../api/object/short-text.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { readiness } from '../../../control/controller/node/lifecycle.ts'
import { type Watch, watch } from '../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import { putCondition } from '../../../control/object/condition.ts'
import { isEquivalent } from '../../../control/object/equal.ts'
import type { SiteDeployment, SiteDeploymentStatus } from './shared/kind.ts'

/** A quota, budget or policy that refused a write may have changed by then. */
export const retryMs = 60_000

/** Queues all keys when a node's site or readiness changes. */
export function watchNodePlaces(all: () => string[]): Watch {
  const place = (node: Node): string => `${siteOf(node)} ${readiness(node)}`
  return { ...watch(nodes, all), updated: (was, is) => (place(was as Node) === place(is as Node) ? [] : all()) }
}

/** Why the API refused a write. Throws any other error again. */
export function refusalOf(error: unknown): string {
  if (!(error instanceof ApiError && [400, 403, 413, 422].includes(error.code))) throw error
  return shortened(error.message, 1024)
}

/** The status while no site can be changed. Failed sites stay listed, because the rollout must remember them. */
export function heldStatus(last: SiteDeploymentStatus | undefined, message: string): SiteDeploymentStatus {
  const { selectedSites = 0, sites = [] } = last ?? {}
  return {
    phase: 'Failed',
    message,
    selectedSites,
    readySites: 0,
    sites: sites.filter(({ phase }) => phase === 'Failed'),
  }
}

export async function report<T extends Omit<SiteDeployment, 'spec'>>(
  ref: ResourceRef<T>,
  owner: T,
  next: SiteDeploymentStatus,
  writer: Writer,
  nowMs: number,
  reason: string = next.phase,
): Promise<void> {
  const { phase, message } = next
  const ready = { type: 'Ready', status: phase === 'Complete' ? 'True' : 'False', reason, message }
  const observedGeneration = owner.metadata.generation
  const conditions = putCondition(owner.status?.conditions, ready, nowMs)
  const status = { ...next, observedGeneration, conditions }
  if (isEquivalent(status, owner.status)) return
  if (phase === 'Failed' && owner.status?.phase !== phase) writer.event(owner, 'Warning', 'RolloutFailed', message)
  await writer.updateStatus(ref, { ...owner, status })
}
