import { qosClassOf } from '../kind/pod/qos.ts'
import type { ApiObject } from '../object/object.ts'
import { forbidden } from '../object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../resource/admission.ts'
import { limitranges } from '../schema/generated/resources.ts'
import type { Container, LimitRange, LimitRangeItem, Pod } from '../schema/generated/types/core-v1.ts'
import { formatQuantity, type Quantity } from '../schema/quantity.ts'
import { type Amounts, amountsOf } from '../schema/quota/amounts.ts'
import { podLimits, podRequests } from '../schema/quota/pod-resources.ts'

const annotation = 'kubernetes.io/limit-ranger'

/**
 * What a namespace's containers ask for when they say nothing, and the least and most that containers, pods and claims
 * may ask for. Source: k8s.io/kubernetes/plugin/pkg/admission/limitranger.
 */
export const limitRange: AdmissionPlugin = {
  name: 'LimitRanger',
  mutate(request) {
    if (request.definition.resource !== 'pods') return
    const ranges = rangesFor(request)
    checkProduct(request, ranges)
    for (const range of ranges) applyLimitDefaults(request.object as Pod, range)
  },
  validate(request) {
    const { definition, name, object } = request
    for (const range of rangesFor(request)) {
      const faults = limitViolations(range, definition.resource, object!)
      if (faults.length > 0)
        throw forbidden(definition, name, faults.length === 1 ? faults[0]! : `[${faults.join(', ')}]`)
    }
  },
}

function rangesFor({ operation, definition, subresource, namespace, current, view }: AdmissionRequest): LimitRange[] {
  const { group, resource } = definition
  if (group !== '' || operation === 'DELETE' || current?.metadata.deletionTimestamp !== undefined) return []
  const isPod = resource === 'pods' && (operation === 'CREATE' ? subresource === '' : subresource === 'resize')
  if (!isPod && !(resource === 'persistentvolumeclaims' && subresource === '')) return []
  return view.list(limitranges, namespace) as LimitRange[]
}

/** Each quantity of a LimitRange is copied to each container, or compared with it. */
const maxProduct = 50_000

function checkProduct({ definition, name, object }: AdmissionRequest, ranges: LimitRange[]): void {
  if (ranges.length === 0) return
  const { containers = [], initContainers = [] } = (object as Pod).spec ?? {}
  const lists = ranges
    .flatMap(({ spec }) => spec?.limits ?? [])
    .flatMap((limit) => [limit.default, limit.defaultRequest, limit.min, limit.max, limit.maxLimitRequestRatio])
  const quantities = lists.reduce((sum, list) => sum + Object.keys(list ?? {}).length, 0)
  const count = containers.length + initContainers.length
  if (count * quantities <= maxProduct) return
  const product = `${count} containers times ${quantities} quantities in the namespace's LimitRanges`
  throw forbidden(definition, name, `${product} exceeds the limit of ${maxProduct}`)
}

/** Applies the LimitRange's defaults to containers that lack requests or limits. */
export function applyLimitDefaults(pod: Pod, { spec }: LimitRange): void {
  const ofContainers = (spec?.limits ?? []).filter(({ type }) => type === 'Container')
  const requests = Object.assign({}, ...ofContainers.map((limit) => limit.defaultRequest)) as Record<string, string>
  const limits = Object.assign({}, ...ofContainers.map((limit) => limit.default)) as Record<string, string>
  const told = [
    ...(pod.spec?.containers ?? []).flatMap((container) => fill(container, requests, limits, 'container')),
    ...(pod.spec?.initContainers ?? []).flatMap((container) => fill(container, requests, limits, 'init container')),
  ]
  if (told.length === 0) return
  pod.metadata!.annotations = {
    ...pod.metadata!.annotations,
    [annotation]: `LimitRanger plugin set: ${told.join('; ')}`,
  }
  if (pod.status) pod.status.qosClass = qosClassOf(pod)
}

/** Says what it filled in. */
function fill(
  container: Container,
  requests: Record<string, string>,
  limits: Record<string, string>,
  what: string,
): string[] {
  const own = container.resources ?? {}
  const missing = (given: Record<string, string>, said: Record<string, string> = {}) =>
    Object.keys(given)
      .filter((name) => said[name] === undefined)
      .sort()
  const [asked, limited] = [missing(requests, own.requests), missing(limits, own.limits)]
  if (asked.length + limited.length === 0) return []
  container.resources = { ...own }
  if (asked.length > 0) container.resources.requests = { ...requests, ...own.requests }
  if (limited.length > 0) container.resources.limits = { ...limits, ...own.limits }
  return [
    ...(asked.length > 0 ? [`${asked.join(', ')} request for ${what} ${container.name}`] : []),
    ...(limited.length > 0 ? [`${limited.join(', ')} limit for ${what} ${container.name}`] : []),
  ]
}

export function limitViolations({ spec }: LimitRange, resource: string, object: ApiObject): string[] {
  return [...new Set((spec?.limits ?? []).flatMap((limit) => faultsBy(limit, resource, object)))]
}

function faultsBy(limit: LimitRangeItem, resource: string, object: ApiObject): string[] {
  const { type } = limit
  if (resource === 'persistentvolumeclaims') {
    if (type !== 'PersistentVolumeClaim') return []
    const { requests } = (object.spec?.resources ?? {}) as { requests?: Record<string, string> }
    const asked = amountsOf(requests)
    return [...tooLittle(limit, asked, new Map()), ...tooMuch(limit, 'request', asked, new Map())]
  }
  const pod = asJudged(object as Pod)
  const judge = (asked: Amounts, limited: Amounts) => [
    ...tooLittle(limit, asked, limited),
    ...tooMuch(limit, 'limit', limited, asked),
    ...tooFarApart(limit, asked, limited),
  ]
  if (type === 'Pod') return judge(podRequests(pod, false), podLimits(pod, false))
  if (type !== 'Container') return []
  const containers = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])]
  return containers.flatMap(({ resources }) => judge(amountsOf(resources?.requests), amountsOf(resources?.limits)))
}

/** Without what its containers have while they are resized, and without pages that the pod as a whole asks for. */
function asJudged({ spec }: Pod): Pod {
  const { requests, limits } = spec?.resources ?? {}
  const some = (list: Record<string, string> = {}) =>
    Object.fromEntries(Object.entries(list).filter(([name]) => name === 'cpu' || name === 'memory'))
  return { spec: { ...spec!, resources: { requests: some(requests), limits: some(limits) } } }
}

function tooLittle({ type, min }: LimitRangeItem, asked: Amounts, limited: Amounts): string[] {
  return [...amountsOf(min)].flatMap(([name, least]) => {
    const rule = `minimum ${name} usage per ${type} is ${formatQuantity(least)}`
    const [request, limit] = [asked.get(name), limited.get(name)]
    if (!request) return [`${rule}.  No request is specified`]
    if (thousandths(request) < thousandths(least)) return [`${rule}, but request is ${formatQuantity(request)}`]
    return limit && thousandths(limit) < thousandths(least) ? [`${rule}, but limit is ${formatQuantity(limit)}`] : []
  })
}

/** `first` has to be said, whichever of the two it is; neither may be more than the most. */
function tooMuch({ type, max }: LimitRangeItem, what: 'request' | 'limit', first: Amounts, other: Amounts): string[] {
  return [...amountsOf(max)].flatMap(([name, most]) => {
    const rule = `maximum ${name} usage per ${type} is ${formatQuantity(most)}`
    const [one, second] = [first.get(name), other.get(name)]
    if (!one) return [`${rule}.  No ${what} is specified`]
    if (thousandths(one) > thousandths(most)) return [`${rule}, but ${what} is ${formatQuantity(one)}`]
    return second && thousandths(second) > thousandths(most)
      ? [`${rule}, but request is ${formatQuantity(second)}`]
      : []
  })
}

function tooFarApart({ type, maxLimitRequestRatio }: LimitRangeItem, asked: Amounts, limited: Amounts): string[] {
  return [...amountsOf(maxLimitRequestRatio)].flatMap(([name, most]) => {
    const rule = `${name} max limit to request ratio per ${type} is ${formatQuantity(most)}`
    const [request, limit] = [asked.get(name), limited.get(name)]
    if (!isSome(request)) return [`${rule}, but no request is specified or request is 0`]
    if (!isSome(limit)) return [`${rule}, but no limit is specified or limit is 0`]
    const ratio = Number(thousandths(limit)) / Number(thousandths(request))
    return ratio * 1000 > Number(thousandths(most)) ? [`${rule}, but provided ratio is ${ratio.toFixed(6)}`] : []
  })
}

/** Rounded up: finer parts are not compared. */
function thousandths({ nanos }: Quantity): bigint {
  return (nanos + 999_999n) / 1_000_000n
}

function isSome(amount: Quantity | undefined): amount is Quantity {
  return amount !== undefined && amount.nanos !== 0n
}
