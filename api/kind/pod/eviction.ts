import { ApiError, isReason } from '../../object/api-error.ts'
import type { ApiObject } from '../../object/object.ts'
import { badRequest, forbidden } from '../../object/status.ts'
import { timestamp } from '../../object/time.ts'
import type { Item } from '../../resource/cache/item.ts'
import { getObject } from '../../resource/read/get.ts'
import type { Registry } from '../../resource/registry.ts'
import { matchesLabelSelector } from '../../resource/selection/selector.ts'
import { type DeleteOptions, deleteObject } from '../../resource/write/delete.ts'
import type { Target } from '../../resource/write/target.ts'
import { maxAttempts, updateObject } from '../../resource/write/write.ts'
import { checkWriteOptions, isDryRun } from '../../resource/write/write-options.ts'
import { poddisruptionbudgets } from '../../schema/generated/resources.ts'
import type { Pod, PodCondition } from '../../schema/generated/types/core-v1.ts'
import type { PodDisruptionBudget } from '../../schema/generated/types/policy-v1.ts'

/** Evictions that the budget's controller has not seen yet. */
const maxDisrupted = 2000

/**
 * POST pods/x/eviction: deletes the pod if its disruption budget allows, and takes one from the budget.
 * Upstream: pkg/registry/core/pod/storage/eviction.go.
 */
export async function evictPod(registry: Registry, target: Target, body: ApiObject): Promise<ApiObject> {
  if (body.metadata?.name && body.metadata.name !== target.name) {
    throw badRequest('name in URL does not match name in Eviction object')
  }
  const options = (body.deleteOptions ?? {}) as DeleteOptions
  checkWriteOptions(options)
  const tried = isDryRun(options.dryRun) ? { ...target, context: { ...target.context, dryRun: true } } : target
  for (let attempt = 1; ; attempt++) {
    const item = await getObject(registry, target.definition, target.namespace, target.name)
    const free = await leaveOfBudget(registry, tried, item)
    // A pod that was exempt from its budget may have become ready since, so delete only the revision that was checked.
    const isPinned = free && !options.preconditions?.resourceVersion
    const preconditions = { ...options.preconditions, resourceVersion: String(item.revision) }
    try {
      await deleteObject(registry, tried, isPinned ? { ...options, preconditions } : options, markDisrupted)
      return { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 } as unknown as ApiObject
    } catch (error) {
      if (!isPinned || !isReason(error, 'Conflict')) throw error
      if (attempt >= maxAttempts) throw refused(`The pod ${target.name} keeps changing.`, 1)
    }
  }
}

/** Adds the condition by which Job failure policies distinguish an evicted pod from a failed one. */
function markDisrupted(pod: ApiObject, nowMs: number): void {
  const status = (pod.status ?? {}) as NonNullable<Pod['status']>
  const [reason, message] = ['EvictionByEvictionAPI', 'Eviction API: evicting']
  const all = status.conditions ?? []
  const before = all.find(({ type }) => type === 'DisruptionTarget')
  const lastTransitionTime = before?.status === 'True' ? before.lastTransitionTime : timestamp(nowMs)
  const condition: PodCondition = { type: 'DisruptionTarget', status: 'True', lastTransitionTime, reason, message }
  pod.status = { ...status, conditions: [...all.filter((one) => one !== before), condition] }
}

/** Takes one disruption from the pod's budget, or throws. Returns true if the pod is exempt in its current state. */
async function leaveOfBudget(registry: Registry, target: Target, { object: pod }: Item): Promise<boolean> {
  const phase = pod.status?.phase
  if (phase === 'Succeeded' || phase === 'Failed' || pod.metadata.deletionTimestamp !== undefined) return false
  if (phase === 'Pending') return true
  const budget = budgetOf(registry, target.namespace, pod)
  if (!budget) return false
  if (!isReady(pod) && isFreeWhileUnhealthy(budget)) return true
  await takeFromBudget(registry, target, budget)
  return false
}

function isReady(pod: ApiObject): boolean {
  const conditions = (pod as Pod).status?.conditions ?? []
  return conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
}

/** Evicting an unhealthy pod disrupts nothing. Otherwise a node whose pods crash could never be drained. */
function isFreeWhileUnhealthy({ spec, status }: PodDisruptionBudget): boolean {
  const { currentHealthy = 0, desiredHealthy = 0 } = status ?? {}
  return spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow' || (desiredHealthy > 0 && currentHealthy >= desiredHealthy)
}

function budgetOf(registry: Registry, namespace: string, pod: ApiObject): PodDisruptionBudget | undefined {
  const all = registry.view().list(poddisruptionbudgets, namespace) as unknown as PodDisruptionBudget[]
  const matching = all.filter(({ spec }) => matchesLabelSelector(spec?.selector as never, pod.metadata.labels))
  if (matching.length > 1) {
    const message = 'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.'
    throw new ApiError(500, 'InternalError', message)
  }
  return matching[0]
}

async function takeFromBudget(registry: Registry, target: Target, budget: PodDisruptionBudget): Promise<void> {
  const definition = registry.definitionOf(poddisruptionbudgets)
  const disrupted = { [target.name]: timestamp(registry.clock.nowMs()) }
  await updateObject(
    registry,
    { ...target, definition, name: budget.metadata!.name! },
    {
      subresource: 'status',
      verb: 'take from',
      compute(current) {
        const { status } = current as unknown as PodDisruptionBudget
        refuseDisruption(current as unknown as PodDisruptionBudget)
        const disruptedPods = { ...status?.disruptedPods, ...disrupted }
        current.status = { ...status, disruptionsAllowed: (status?.disruptionsAllowed ?? 0) - 1, disruptedPods }
        return current
      },
    },
  )
}

function refuseDisruption(budget: PodDisruptionBudget): void {
  const { metadata, status } = budget
  const name = metadata?.name ?? ''
  const { desiredHealthy = 0, currentHealthy = 0, disruptionsAllowed: allowed = 0, disruptedPods = {} } = status ?? {}
  if ((status?.observedGeneration ?? 0) < ((metadata as ApiObject['metadata']).generation ?? 0)) {
    throw refused(`The disruption budget ${name} is still being processed by the server.`, 10)
  }
  if (Object.keys(disruptedPods).length > maxDisrupted) {
    const why = 'DisruptedPods map too big - too many evictions not confirmed by PDB controller'
    throw forbidden(poddisruptionbudgets, name, why)
  }
  if (allowed > 0) return
  if (currentHealthy <= desiredHealthy) {
    throw refused(
      `The disruption budget ${name} needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`,
    )
  }
  throw refused(`The disruption budget ${name} does not allow evicting pods currently`)
}

function refused(message: string, retryAfterSeconds?: number): ApiError {
  return new ApiError(429, 'TooManyRequests', "Cannot evict pod as it would violate the pod's disruption budget.", {
    causes: [{ reason: 'DisruptionBudget', message }],
    retryAfterSeconds,
  })
}
