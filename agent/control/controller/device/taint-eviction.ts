import { deviceKey, isReservedFor } from '../../../../api/schema/device-claims.ts'
import { pods as podsRef, resourceclaims, resourceslices } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type {
  DeviceRequestAllocationResult,
  ResourceClaim,
  ResourceSlice,
} from '../../../../api/schema/generated/types/resource-v1.ts'
import type { ControlContext } from '../../loop/context.ts'
import { type ControllerDefinition, watch } from '../../loop/controller.ts'
import { isDeleting, keyFor, keyOf, namespaceOf } from '../../object/meta.ts'
import { isFinished } from '../../object/pod.ts'
import { evictForTaint, evictionTimeMs } from '../node/taint-eviction.ts'
import { claimKeysOf } from './pod-claims.ts'

const resultsOf = (claim: ResourceClaim) => claim.status?.allocation?.devices?.results ?? []

const usersOf = (claim: ResourceClaim) =>
  (claim.status?.reservedFor ?? []).map(({ name }) => keyFor(namespaceOf(claim), name))

function taintedIn({ spec: { driver, pool, devices = [] } }: ResourceSlice): string[] {
  return devices.filter(({ taints }) => taints).map(({ name }) => deviceKey({ driver, pool: pool.name, device: name }))
}

/** Ends pods whose device has a NoExecute taint, once their claim tolerates it no longer. */
export function deviceTaintEvictionController({ informers, clock }: ControlContext): ControllerDefinition {
  const pods = informers.of(podsRef)
  const claims = informers.indexed(resourceclaims, 'device', (claim) => resultsOf(claim).map(deviceKey))
  const slices = informers.indexed(resourceslices, 'pool', ({ spec }) => [`${spec.driver}/${spec.pool.name}`])
  const taintsOf = ({ driver, pool, device }: DeviceRequestAllocationResult) => {
    const specs = slices.byIndex('pool', `${driver}/${pool}`).map(({ spec }) => spec)
    const newest = specs.filter((spec) => !specs.some((other) => other.pool.generation > spec.pool.generation))
    return newest.flatMap(({ devices }) => devices?.find(({ name }) => name === device)?.taints ?? [])
  }
  return {
    name: 'device-taint-eviction-controller',
    watches: [
      watch(resourceslices, (slice) =>
        taintedIn(slice).flatMap((key) => claims.byIndex('device', key).flatMap(usersOf)),
      ),
      watch(resourceclaims, usersOf),
      watch(podsRef, (pod: Pod) => (claimKeysOf(pod).length > 0 ? [keyOf(pod)] : [])),
    ],
    async reconcile(key, writer) {
      const pod = pods.get(key)
      if (!pod?.spec?.nodeName || isDeleting(pod) || isFinished(pod)) return undefined
      const nowMs = clock.nowMs()
      const times = claimKeysOf(pod)
        .flatMap((one) => claims.get(one) ?? [])
        .flatMap((claim) => (isReservedFor(claim, pod) ? resultsOf(claim) : []))
        .flatMap((result) => evictionTimeMs({ spec: result }, taintsOf(result), nowMs) ?? [])
      if (times.length === 0) return undefined
      const leftMs = Math.min(...times) - nowMs
      if (leftMs > 0) return leftMs
      await evictForTaint(pod, 'Device', writer, nowMs)
      return undefined
    },
  }
}
