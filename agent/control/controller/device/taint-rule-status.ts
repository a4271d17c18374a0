import {
  devicetaintrules,
  pods as podsRef,
  resourceclaims,
  resourceslices,
} from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { DeviceTaintRule } from '../../../../api/schema/generated/types/resource-v1.ts'
import { deviceKey } from '../../../../api/schema/resource-claims.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads, watch } from '../../controller-runtime/controller.ts'
import { putCondition } from '../../object/condition.ts'
import { selectsDevice } from '../../object/device-taints.ts'
import { isEquivalent } from '../../object/equal.ts'
import { keyOf, namespaceOf, uidOf } from '../../object/meta.ts'
import { poolsOf } from '../../scheduler/device/pools.ts'
import { claimKeysOf } from './pod-claims.ts'
import { consumersOf, deviceEvictionTimeMs, type EvictedByRules, resultsOf } from './taint-eviction.ts'

const type = 'EvictionInProgress'
const counted = (count: number, one: string, many = `${one}s`) => `${count} ${count === 1 ? one : many}`
const placesOf = (pods: Pod[]) => counted(new Set(pods.map(namespaceOf)).size, 'namespace', 'different namespaces')

/**
 * Reports in a DeviceTaintRule's status how many pods it evicts, or would evict; the effect `None` serves as a dry run.
 * Source: pkg/controller/devicetainteviction, maybeUpdateRuleStatus.
 */
export function taintRuleStatusController(
  { informers, clock }: ControlContext,
  evicted: EvictedByRules,
): ControllerDefinition {
  const [rules, claims] = [informers.of(devicetaintrules), informers.of(resourceclaims)]
  const pods = informers.of(podsRef)
  const evicting = () =>
    rules
      .list()
      .filter(({ spec }) => spec.taint!.effect === 'NoExecute')
      .map(keyOf)
  const hitBy = (rule: DeviceTaintRule) => {
    const taint = { ...rule.spec.taint!, effect: 'NoExecute' }
    const users = [...new Set(claims.list().flatMap(consumersOf))].flatMap((key) => pods.get(key) ?? [])
    return users.filter(
      (pod) =>
        deviceEvictionTimeMs(pod, claims, (result) => (selectsDevice(rule, result) ? [taint] : []), 0) !== undefined,
    )
  }
  const forecast = (rule: DeviceTaintRule) => {
    const offers = poolsOf(informers.of(resourceslices).list()).flatMap((pool) => pool.offers)
    const published = offers.filter((offer) => selectsDevice(rule, { ...offer, device: offer.device.name }))
    const allocated = claims
      .list()
      .flatMap(resultsOf)
      .filter((result) => selectsDevice(rule, result))
    const hit = hitBy(rule)
    return (
      `${counted(published.length, 'published device')} selected. ` +
      `${counted(new Set(allocated.map(deviceKey)).size, 'allocated device')} selected. ` +
      `${counted(hit.length, 'pod')} would be evicted in ${placesOf(hit)} if the effect was NoExecute. ` +
      'This information will not be updated again. Recreate the DeviceTaintRule to trigger an update.'
    )
  }
  const progress = (rule: DeviceTaintRule) => {
    const [hit, count] = [hitBy(rule), evicted.get(uidOf(rule)) ?? 0]
    const sentences = [
      hit.length > 0 ? `${counted(hit.length, 'pod needs', 'pods need')} to be evicted in ${placesOf(hit)}.` : [],
      count > 0 ? `${counted(count, 'pod')} evicted since starting the controller.` : [],
    ]
    const reason = hit.length > 0 ? 'PodsPendingEviction' : count > 0 ? 'Completed' : 'NotStarted'
    return { status: hit.length > 0 ? 'True' : 'False', reason, message: sentences.flat().join(' ') }
  }
  const judge = (rule: DeviceTaintRule) => {
    const { effect } = rule.spec.taint!
    if (effect === 'NoExecute') return progress(rule)
    if (effect === 'None') return { status: 'False', reason: 'NoEffect', message: forecast(rule) }
    return { status: 'False', reason: 'OtherEffect', message: 'Eviction only happens for the NoExecute effect.' }
  }
  return {
    name: 'device-taint-rule-controller',
    account: 'device-taint-eviction-controller',
    watches: [
      watch(devicetaintrules, (rule) => [keyOf(rule)]),
      watch(resourceclaims, evicting),
      watch(podsRef, (pod: Pod) => (claimKeysOf(pod).length > 0 ? evicting() : [])),
      reads(resourceslices),
    ],
    async reconcile(key, writer) {
      const rule = rules.get(key)
      if (!rule) return undefined
      const { generation: observedGeneration } = rule.metadata!
      const before = rule.status?.conditions?.find((one) => one.type === type)
      const said = judge(rule)
      // The forecast is made once, and a new leader does not know what the last one has evicted.
      const isFinal = said.reason === 'NoEffect' || (said.reason === 'NotStarted' && before?.reason === 'Completed')
      if (isFinal && before?.observedGeneration === observedGeneration) return undefined
      const conditions = putCondition(rule.status?.conditions, { type, ...said, observedGeneration }, clock.nowMs())
      if (isEquivalent(conditions, rule.status?.conditions)) return undefined
      await writer.updateStatus(devicetaintrules, { ...rule, status: { conditions } })
      return undefined
    },
  }
}
