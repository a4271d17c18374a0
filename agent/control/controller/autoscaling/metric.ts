/**
 * One metric of an autoscaler: asked for, compared with its target, and told in the status.
 * Source: pkg/controller/podautoscaler/horizontal.go, computeReplicasForMetric.
 */
import type {
  ExternalMetricSource,
  MetricIdentifier,
  MetricSpec,
  MetricStatus,
  MetricTarget,
  ObjectMetricSource,
} from '../../../../api/schema/generated/types/autoscaling-v2.ts'
import { formatQuantity } from '../../../../api/schema/quantity.ts'
import { messageOf } from '../../controller-runtime/writer.ts'
import { exactMillis, usageOf } from './measurement.ts'
import type { MetricSources } from './metric-sources.ts'
import {
  byAverage,
  byAverageValue,
  byUtilization,
  byValue,
  type Proposal,
  totalOf,
  type Workload,
} from './replica-count.ts'

export interface MeasuredWorkload extends Workload {
  /** Those that there are; `replicas` are wanted. */
  presentReplicas: number
}

export interface MetricResult {
  replicas: number
  /** As the reason of a change names it. */
  name: string
  status: MetricStatus
}

/** Why a metric could not be computed: the text for its condition, and the message that summarizes all metrics. */
export class MetricFailure extends Error {
  constructor(
    readonly reason: string,
    readonly detail: string,
    message: string,
  ) {
    super(message)
  }
}

/** Rejects with MetricFailure. */
export async function queryMetric(
  spec: MetricSpec,
  sources: MetricSources,
  workload: MeasuredWorkload,
): Promise<MetricResult> {
  const { type, resource, containerResource, pods, object, external } = spec
  if (type === 'Resource' && resource) {
    const of = { resource: resource.name, target: resource.target }
    const around = `failed to get ${resource.name} resource metric value`
    return await answered('FailedGetResourceMetric', around, async () => {
      const { current, ...answer } = await askResource(of, sources, workload)
      return { ...answer, status: { type, resource: { name: resource.name, current } } }
    })
  }
  if (type === 'ContainerResource' && containerResource) {
    const { name, container, target } = containerResource
    const around = `failed to get ${container} container metric value`
    return await answered('FailedGetContainerResourceMetric', around, async () => {
      const { current, ...answer } = await askResource({ resource: name, container, target }, sources, workload)
      return { ...answer, status: { type, containerResource: { name, container, current } } }
    })
  }
  if (type === 'Pods' && pods) {
    return await answered('FailedGetPodsMetric', 'failed to get pods metric value', async () => {
      const { metric, target } = pods
      const measured = await read(`unable to get metric ${metric.name}`, sources.ofEachPod(metric))
      const { replicas, usage } = byAverage(workload, measured, { target: exactMillis(target.averageValue) })
      const current = { averageValue: amount(usage) }
      return { replicas, name: `pods metric ${metric.name}`, status: { type, pods: { metric, current } } }
    })
  }
  if (type === 'Object' && object) {
    const ask = () => askObject(object, sources, workload)
    return await answered('FailedGetObjectMetric', 'failed to get object metric value', ask)
  }
  if (type === 'External' && external) {
    const around = `failed to get ${external.metric.name} external metric value`
    return await answered('FailedGetExternalMetric', around, () => askExternal(external, sources, workload))
  }
  const unknown = `unknown metric source type "${type}"`
  throw new MetricFailure('InvalidMetricSourceType', unknown, unknown)
}

async function answered(reason: string, around: string, ask: () => Promise<MetricResult>): Promise<MetricResult> {
  try {
    return await ask()
  } catch (error) {
    throw new MetricFailure(reason, messageOf(error), `${around}: ${messageOf(error)}`)
  }
}

async function read<T>(around: string, answer: Promise<T>, behind = ''): Promise<T> {
  try {
    return await answer
  } catch (error) {
    throw new Error(`${around}: ${messageOf(error)}${behind}`)
  }
}

interface AskedResource {
  resource: string
  container?: string
  target: MetricTarget
}

async function askResource(
  { resource, container, target }: AskedResource,
  sources: MetricSources,
  workload: MeasuredWorkload,
) {
  const { averageValue, averageUtilization: percent } = target
  const format = resource === 'memory' ? 'BinarySI' : 'DecimalSI'
  const isAverage = averageValue !== undefined
  if (!isAverage && percent === undefined) throw new Error(untargeted('resource', 'an average utilization'))
  const ask = async (): Promise<Proposal> => {
    const measured = usageOf(
      await read(`unable to get metrics for resource ${resource}`, sources.ofPods()),
      resource,
      container,
    )
    return isAverage
      ? byAverage(workload, measured, { resource, target: exactMillis(averageValue) })
      : byUtilization(workload, measured, { resource, container, percent: percent! })
  }
  const { replicas, usage, utilization } = await read(
    `failed to get ${resource} ${isAverage ? 'usage' : 'utilization'}`,
    ask(),
  )
  const what = container === undefined ? 'resource' : 'container resource'
  const name = isAverage ? `${resource} resource` : `${resource} ${what} utilization (percentage of request)`
  const current = { averageValue: amount(usage, format), ...(!isAverage && { averageUtilization: utilization }) }
  return { replicas, name, current }
}

async function askObject(
  { metric, describedObject, target }: ObjectMetricSource,
  sources: MetricSources,
  workload: MeasuredWorkload,
): Promise<MetricResult> {
  const { kind, name } = describedObject
  const ask = () => {
    const of = ` on ${kind} ${sources.namespace}/${name}`
    return read(`unable to get metric ${metric.name}`, sources.ofObject(metric, describedObject), of)
  }
  const status = (current: object): MetricStatus => ({ type: 'Object', object: { metric, describedObject, current } })
  if (target.type === 'Value' && target.value !== undefined) {
    const { replicas, usage } = byValue(workload, await ask(), exactMillis(target.value))
    return { replicas, name: `${kind} metric ${metric.name}`, status: status({ value: amount(usage) }) }
  }
  if (target.type === 'AverageValue' && target.averageValue !== undefined) {
    const { replicas, usage } = byAverageValue(present(workload), await ask(), exactMillis(target.averageValue))
    return { replicas, name: externalName(metric), status: status({ averageValue: amount(usage) }) }
  }
  throw new Error(untargeted('object', 'a value'))
}

async function askExternal(
  { metric, target }: ExternalMetricSource,
  sources: MetricSources,
  workload: MeasuredWorkload,
): Promise<MetricResult> {
  const ask = async () => {
    const called = `${sources.namespace}/${metric.name}/${goText(metric.selector)}`
    return totalOf(await read(`unable to get external metric ${called}`, sources.external(metric)))
  }
  const status = (current: object): MetricStatus => ({ type: 'External', external: { metric, current } })
  if (target.averageValue !== undefined) {
    const { replicas, usage } = byAverageValue(present(workload), await ask(), exactMillis(target.averageValue))
    return { replicas, name: externalName(metric), status: status({ averageValue: amount(usage) }) }
  }
  if (target.value !== undefined) {
    const { replicas, usage } = byValue(workload, await ask(), exactMillis(target.value))
    return { replicas, name: externalName(metric), status: status({ value: amount(usage) }) }
  }
  throw new Error(untargeted('external', 'a value'))
}

const present = ({ tolerances, presentReplicas }: MeasuredWorkload) => ({ tolerances, replicas: presentReplicas })
const externalName = (metric: MetricIdentifier) => `external metric ${metric.name}(${goText(metric.selector)})`
const untargeted = (what: string, first: string) =>
  `invalid ${what} metric source: neither ${first} target nor an average value target was set`

const amount = (millis: bigint, format: 'DecimalSI' | 'BinarySI' = 'DecimalSI') =>
  formatQuantity({ nanos: millis * 1_000_000n, format })

/** A selector as Go prints it: people search for upstream's messages. */
function goText(selector: MetricIdentifier['selector']): string {
  if (!selector) return 'nil'
  const { matchLabels = {}, matchExpressions = [] } = selector
  const labels = Object.keys(matchLabels)
    .sort()
    .map((key) => `${key}: ${matchLabels[key]},`)
  const expressions = matchExpressions.map(
    ({ key, operator, values = [] }) =>
      `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values.join(' ')}],},`,
  )
  const all = `MatchExpressions:[]LabelSelectorRequirement{${expressions.join('')}},`
  return `&LabelSelector{MatchLabels:map[string]string{${labels.join('')}},${all}}`
}
