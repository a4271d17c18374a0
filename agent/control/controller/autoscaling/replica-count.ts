/**
 * How many replicas a metric asks for. Amounts are thousandths, as upstream's. All functions throw an Error with upstream's
 * words when nothing can be said. Source: pkg/controller/podautoscaler/replica_calculator.go and metrics/utilization.go.
 */
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { isReady, phaseOf } from '../../object/pod.ts'
import type { Measurements } from './measurement.ts'
import { groupPods } from './pod-groups.ts'
import { requestsOf } from './requests.ts'

/** The fractions by which a metric may be below or above its target without scaling. */
export interface Tolerances {
  down: number
  up: number
}

export interface Proposal {
  replicas: number
  /** What the status tells. */
  usage: bigint
  /** Percent of what was asked for. */
  utilization?: number
}

/** What all metrics of an autoscaler are compared with. */
export interface Workload {
  pods: readonly Pod[]
  /** Wanted at present. */
  replicas: number
  tolerances: Tolerances
  nowMs: number
}

const maxReplicas = 2 ** 31 - 1
const largest = 2n ** 63n - 1n

const isWithin = (ratio: number, { down, up }: Tolerances) => 1 - down <= ratio && ratio <= 1 + up
const roundedUp = (replicas: number) => Math.min(maxReplicas, Math.ceil(replicas))
const sumOf = (amounts: Iterable<bigint>) => [...amounts].reduce((sum, amount) => sum + amount, 0n)

/** Used by the pods that were measured, beside the target. */
interface Ratio extends Omit<Proposal, 'replicas'> {
  ratio: number
}

/** Proposes replicas from usage as a percentage of the pods' requests. */
export function byUtilization(
  workload: Workload,
  measured: Measurements,
  { resource, container, percent }: { resource: string; container?: string; percent: number },
): Proposal {
  const requests = () => requestsOf(workload.pods, resource, container)
  let known: Map<string, bigint> | undefined
  const ratioOf = (usage: ReadonlyMap<string, bigint>): Ratio => {
    known ??= requests()
    const counted = [...usage].filter(([pod]) => known!.has(pod))
    const total = sumOf(counted.map(([, amount]) => amount))
    const asked = sumOf(counted.map(([pod]) => known!.get(pod)!))
    if (asked === 0n) throw new Error('no metrics returned matched known pods')
    const utilization = Number((total * 100n) / asked)
    return { ratio: utilization / percent, utilization, usage: total / BigInt(counted.length) }
  }
  // Above 100 % the target is what a pod without figures is taken to use.
  const assumed = (pod: string) => ((known?.get(pod) ?? 0n) * BigInt(Math.max(100, percent))) / 100n
  return byPods(workload, measured, resource, ratioOf, assumed)
}

/** Proposes replicas from an average over the pods. `resource` is undefined for non-resource metrics. */
export function byAverage(
  workload: Workload,
  measured: Measurements,
  { resource, target }: { resource?: string; target: bigint },
): Proposal {
  const ratioOf = (usage: ReadonlyMap<string, bigint>): Ratio => {
    const average = sumOf(usage.values()) / BigInt(usage.size)
    return { ratio: Number(average) / Number(target), usage: average }
  }
  return byPods(workload, measured, resource, ratioOf, () => target)
}

/**
 * Pods that tell nothing are taken to use nothing before more are made, and what is meant for them before some are removed; when
 * that turns the answer round, nothing is done.
 */
function byPods(
  { pods, replicas: current, tolerances, nowMs }: Workload,
  measured: Measurements,
  resource: string | undefined,
  ratioOf: (usage: ReadonlyMap<string, bigint>) => Ratio,
  assumed: (pod: string) => bigint,
): Proposal {
  if (pods.length === 0) throw new Error('no pods returned by selector while calculating replica count')
  const { readyCount, unready, missing, ignored } = groupPods(pods, measured, resource, nowMs)
  const usage = new Map([...measured].map(([pod, { millis }]) => [pod, millis]))
  for (const pod of [...ignored, ...unready]) usage.delete(pod)
  if (usage.size === 0) throw new Error('did not receive metrics for targeted pods (pods might be unready)')
  const { ratio, ...told } = ratioOf(usage)
  const answer = (replicas: number): Proposal => ({ replicas, ...told })
  const isGrowing = unready.length > 0 && ratio > 1
  if (!isGrowing && missing.length === 0) {
    return answer(isWithin(ratio, tolerances) ? current : roundedUp(ratio * readyCount))
  }
  if (ratio !== 1) for (const pod of missing) usage.set(pod, ratio < 1 ? assumed(pod) : 0n)
  if (isGrowing) for (const pod of unready) usage.set(pod, 0n)
  const { ratio: cautious } = ratioOf(usage)
  const isTurned = (ratio < 1 && cautious > 1) || (ratio > 1 && cautious < 1)
  if (isWithin(cautious, tolerances) || isTurned) return answer(current)
  const replicas = roundedUp(cautious * usage.size)
  const isOtherWay = (cautious < 1 && replicas > current) || (cautious > 1 && replicas < current)
  return answer(isOtherWay ? current : replicas)
}

/** Proposes replicas from one value for the whole workload. */
export function byValue({ pods, replicas, tolerances }: Workload, usage: bigint, target: bigint): Proposal {
  const ratio = Number(usage) / Number(target)
  if (replicas === 0) return { replicas: roundedUp(ratio), usage }
  if (isWithin(ratio, tolerances)) return { replicas, usage }
  if (pods.length === 0) {
    const why = 'no pods returned by selector while calculating replica count'
    throw new Error(`unable to calculate ready pods: ${why}`)
  }
  const readyCount = pods.filter((pod) => phaseOf(pod) === 'Running' && isReady(pod)).length
  return { replicas: roundedUp(ratio * readyCount), usage }
}

/** Proposes replicas from one value divided among the replicas. `replicas` is the current count. */
export function byAverageValue(
  { replicas, tolerances }: Pick<Workload, 'replicas' | 'tolerances'>,
  usage: bigint,
  target: bigint,
): Proposal {
  const ratio = Number(usage) / (Number(target) * replicas)
  const isKept = isWithin(ratio, tolerances)
  const share = replicas === 0 ? usage : BigInt(Math.ceil(Number(usage) / replicas))
  return { replicas: isKept ? replicas : roundedUp(Number(usage) / Number(target)), usage: capped(share) }
}

/** The sum of an external metric's series. */
export function totalOf(values: readonly bigint[]): bigint {
  return capped(sumOf(values))
}

/** As much as a quantity holds. */
const capped = (amount: bigint) => (amount > largest ? largest : amount)
