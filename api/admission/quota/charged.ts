import { forbidden } from '../../object/status.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import { deviceclasses, pods } from '../../schema/generated/resources.ts'
import type { Pod, ResourceQuota } from '../../schema/generated/types/core-v1.ts'
import type { DeviceClass } from '../../schema/generated/types/resource-v1.ts'
import { type Amounts, addTo, amountsOf, growth, textsOf } from '../../schema/quota/amounts.ts'
import type { Evaluator } from '../../schema/quota/evaluator.ts'
import { isCountedBy } from '../../schema/quota/evaluators.ts'
import { limitedResources, uncovered } from './limited-resources.ts'

export interface Charged {
  quota: ResourceQuota
  /** With the object of the request. Undefined: nothing is charged, but it would be once the quota acts as it says. */
  used: Amounts | undefined
}

/** Throws ApiError 403 for what is more than there is. */
export function chargedQuotas(request: AdmissionRequest, evaluator: Evaluator, quotas: ResourceQuota[]): Charged[] {
  const { definition, subresource, name, object, current, view } = request
  const refuse = (why: string) => forbidden(definition, name, why)
  const counting = quotas.filter(({ spec }) => isCountedBy(spec, evaluator, object!))
  const charged: Charged[] = []
  const known: ResourceQuota[] = []
  const covered = new Set<string>()
  for (const quota of counting) {
    const { hard = {}, used = {} } = quota.status ?? {}
    const limits = Object.keys(hard).filter(evaluator.tracks).sort()
    const wanted = Object.entries(quota.spec?.hard ?? {}).filter(([limit]) => evaluator.tracks(limit))
    if (wanted.some(([limit, amount]) => hard[limit] !== amount)) charged.push({ quota, used: undefined })
    if (limits.length === 0) continue
    const missing = evaluator.missing?.(limits, object!)
    if (missing) throw refuse(`failed quota: ${quota.metadata?.name}: ${missing}`)
    if (limits.some((limit) => used[limit] === undefined)) {
      throw refuse(`status unknown for quota: ${quota.metadata?.name}, resources: ${limits.join()}`)
    }
    known.push(quota)
    for (const limit of limits) covered.add(limit)
  }
  const limited = limitedResources.in(view)
  if (known.length === 0 && limited.length === 0) return charged
  const around = {
    deviceClass: (one: string) => view.get(deviceclasses, '', one)?.object as DeviceClass | undefined,
    pod: (namespace: string, one: string) => view.get(pods, namespace, one)?.object as Pod | undefined,
  }
  const usage = evaluator.usageOf(object!, view.nowMs, around)
  const more = current ? growth(usage, evaluator.usageOf(current, view.nowMs, around)) : usage
  const lacking = uncovered(limited, definition, { evaluator, object: object!, more }, quotas, covered)
  if (lacking) throw refuse(lacking)
  for (const quota of known) {
    const isNew = !current || !isCountedBy(quota.spec, evaluator, current)
    const used = withUsage(quota, isNew ? usage : more, subresource !== 'status', refuse)
    if (used) charged.push({ quota, used })
  }
  return charged
}

/** Undefined when nothing of it is limited. */
function withUsage(
  { metadata, status }: ResourceQuota,
  usage: Amounts,
  mayRefuse: boolean,
  refuse: (why: string) => Error,
): Amounts | undefined {
  const hard = amountsOf(status?.hard)
  const requested = new Map([...usage].filter(([limit, { nanos }]) => hard.has(limit) && nanos !== 0n))
  if (requested.size === 0) return undefined
  const before = amountsOf(status?.used)
  const used = new Map(before)
  addTo(used, requested)
  const exceeded = [...requested.keys()].filter((limit) => used.get(limit)!.nanos > hard.get(limit)!.nanos)
  if (exceeded.length === 0 || !mayRefuse) return used
  const shown = (amounts: Amounts) => {
    const texts = textsOf(new Map(exceeded.map((limit) => [limit, amounts.get(limit)!])))
    return Object.entries(texts)
      .map(([limit, text]) => `${limit}=${text}`)
      .join()
  }
  const samples = `requested: ${shown(requested)}, used: ${shown(before)}, limited: ${shown(hard)}`
  throw refuse(`exceeded quota: ${metadata?.name}, ${samples}`)
}
