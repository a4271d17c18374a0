import type { Informer } from '../../../../api/client/informer.ts'
import {
  devicetaintrules,
  pods as podsRef,
  resourceclaims,
  resourceslices,
} from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type {
  DeviceRequestAllocationResult,
  DeviceTaint,
  DeviceTaintRule,
  ResourceClaim,
  ResourceSlice,
} from '../../../../api/schema/generated/types/resource-v1.ts'
import { deviceKey, isReservedFor } from '../../../../api/schema/resource-claims.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { selectsDevice, taintsByRules } from '../../object/device-taints.ts'
import { isDeleting, keyFor, keyOf, namespaceOf, uidOf } from '../../object/meta.ts'
import { isFinished } from '../../object/pod.ts'
import { evictionTimeMs } from '../node/eviction-plan.ts'
import { evictForTaint } from '../node/taint-eviction.ts'
import { claimKeysOf } from './pod-claims.ts'

/** How many pods this leader has evicted, by the uid of the DeviceTaintRule. */
export type EvictedByRules = Map<string, number>

export const resultsOf = (claim: ResourceClaim) => claim.status?.allocation?.devices?.results ?? []

export const consumersOf = (claim: ResourceClaim) =>
  (claim.status?.reservedFor ?? []).map(({ name }) => keyFor(namespaceOf(claim), name))

function taintedIn({ spec: { driver, pool, devices = [] } }: ResourceSlice): string[] {
  return devices.filter(({ taints }) => taints).map(({ name }) => deviceKey({ driver, pool: pool.name, device: name }))
}

/** When the pod must be evicted for its devices' taints; undefined if never, or if it is already terminating. */
export function deviceEvictionTimeMs(
  pod: Pod,
  claims: Pick<Informer<ResourceClaim>, 'get'>,
  taintsOf: (result: DeviceRequestAllocationResult) => DeviceTaint[],
  nowMs: number,
): number | undefined {
  if (!pod.spec?.nodeName || isDeleting(pod) || isFinished(pod)) return undefined
  const times = claimKeysOf(pod)
    .flatMap((one) => claims.get(one) ?? [])
    .flatMap((claim) => (isReservedFor(claim, pod) ? resultsOf(claim) : []))
    .flatMap((result) => evictionTimeMs({ spec: result }, taintsOf(result), nowMs) ?? [])
  return times.length === 0 ? undefined : Math.min(...times)
}

/**
 * Evicts pods whose device has a NoExecute taint, from its driver or a DeviceTaintRule, once their claim no longer
 * tolerates it.
 */
export function deviceTaintEvictionController(
  { informers, clock }: ControlContext,
  evicted: EvictedByRules,
): ControllerDefinition {
  const pods = informers.of(podsRef)
  const claims = informers.indexed(resourceclaims, 'device', (claim) => resultsOf(claim).map(deviceKey))
  const slices = informers.indexed(resourceslices, 'pool', ({ spec }) => [`${spec.driver}/${spec.pool.name}`])
  const rules = informers.of(devicetaintrules)
  const toldOf = ({ driver, pool, device }: DeviceRequestAllocationResult) => {
    const specs = slices.byIndex('pool', `${driver}/${pool}`).map(({ spec }) => spec)
    const newest = specs.filter((spec) => !specs.some((other) => other.pool.generation > spec.pool.generation))
    return newest.flatMap(({ devices }) => devices?.find(({ name }) => name === device)?.taints ?? [])
  }
  const taintsOf = (result: DeviceRequestAllocationResult) => [
    ...toldOf(result),
    ...taintsByRules(rules.list(), result),
  ]
  const ofRule = watch(devicetaintrules, (rule) =>
    claims
      .list()
      .filter((claim) => resultsOf(claim).some((result) => selectsDevice(rule, result)))
      .flatMap(consumersOf),
  )
  const isFor = (pod: Pod, rule: DeviceTaintRule, nowMs: number) =>
    (deviceEvictionTimeMs(pod, claims, (result) => taintsByRules([rule], result), nowMs) ?? Number.POSITIVE_INFINITY) <=
    nowMs
  return {
    name: 'device-taint-eviction-controller',
    watches: [
      watch(resourceslices, (slice) =>
        taintedIn(slice).flatMap((key) => claims.byIndex('device', key).flatMap(consumersOf)),
      ),
      {
        ...ofRule,
        deleted(rule) {
          evicted.delete(uidOf(rule))
          return []
        },
      },
      watch(resourceclaims, consumersOf),
      watch(podsRef, (pod: Pod) => (claimKeysOf(pod).length > 0 ? [keyOf(pod)] : [])),
    ],
    async reconcile(key, writer) {
      const pod = pods.get(key)
      const nowMs = clock.nowMs()
      const dueMs = pod && deviceEvictionTimeMs(pod, claims, taintsOf, nowMs)
      if (!pod || dueMs === undefined) return undefined
      if (dueMs > nowMs) return dueMs - nowMs
      // Before the pod's end is seen, at which the rules tell their counts.
      const causes = rules
        .list()
        .filter((rule) => isFor(pod, rule, nowMs))
        .map(uidOf)
      const count = (by: number) => {
        for (const uid of causes) evicted.set(uid, (evicted.get(uid) ?? 0) + by)
      }
      count(1)
      await evictForTaint(pod, 'Device', writer, nowMs).catch((error: unknown) => {
        count(-1)
        throw error
      })
      return undefined
    },
  }
}
