import { alwaysEncrypts } from '../../../../../api/object/capabilities.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { caveatsOf, omissionCaveat } from './caveats.ts'
import { convert } from './convert.ts'
import { gatewayCaveat, traefikGatewaysOf } from './gateways.ts'
import {
  at,
  crdType,
  type Item,
  importedAnnotation,
  keyOf,
  type Note,
  nameOf,
  objectsOf,
  podSpecOf,
  type SavedCluster,
} from './item.ts'
import { renamingCaveats, wasEncrypted } from './node-caveats.ts'
import { mapNodes } from './nodes.ts'
import { referencesOf } from './references.ts'
import { type Omission, omissionsOf } from './selection.ts'
import { allocationsOf, fitService, missingRanges, rangesOf, rangeType } from './services.ts'
import { hasCounterpart, hasPackagedTraefik } from './system-components.ts'
import { type NodeVolume, nodeVolumeOf } from './volume.ts'

export type Stage = 'configuration' | 'volumes' | 'custom resources' | 'workloads' | 'admission'

export interface Step extends Item {
  source: ApiObject
  stage: Stage
  /** `merge` adds to an object that every cluster has. `keep` leaves another object of that name alone. */
  action: 'create' | 'merge' | 'keep' | 'done'
  /** The object in Skein. */
  present?: ApiObject
  volume?: NodeVolume
  /** Why the step cannot be taken. */
  problem?: string
  /** A Service that needs a new address or port. It comes after those that keep theirs. */
  isReallocated?: boolean
}

export interface Plan {
  saved: SavedCluster
  steps: Step[]
  leftOut: { name: string; reason: Omission }[]
  notes: Note[]
}

export interface Target {
  items: Item[]
  servedTypes: ReadonlySet<string>
  isDone(key: string): boolean
}

export interface Choices {
  skip?: string[]
  node?: string[]
}

/** The order within a stage. `*` stands for all other types. */
const order = ['namespaces', crdType, rangeType, 'serviceaccounts', '*', 'limitranges', 'helmcharts.helm.cattle.io']

function rankOf({ type, source, isReallocated }: Step): number {
  const place = order.indexOf(order.includes(type) ? type : '*')
  // Owned workloads come before the operators that would otherwise create them anew.
  return place * 3 + (isReallocated ? 2 : source.metadata.ownerReferences ? 0 : 1)
}

function stageOf(item: Item, customTypes: ReadonlySet<unknown>): Stage {
  const { type } = item
  if (type === 'persistentvolumes') return 'volumes'
  if (podSpecOf(item) || type === 'helmcharts.helm.cattle.io') return 'workloads'
  if (customTypes.has(type)) return 'custom resources'
  return type === 'resourcequotas' || type.endsWith('registration.k8s.io') ? 'admission' : 'configuration'
}

export const isMerged = ({ type, object }: Item): boolean =>
  type === 'namespaces' || type === 'nodes' || (type === 'serviceaccounts' && object.metadata.name === 'default')

export const isPending = ({ action }: Step): boolean => action === 'create' || action === 'merge'

/** Without a target, the plan assumes an empty cluster that serves every kind. */
export function planImport(saved: SavedCluster, choices: Choices, target?: Target): Plan {
  const { items, id } = saved
  const omissions = omissionsOf(items, choices.skip)
  const omittedNames = new Set([...omissions.keys()].map(nameOf))
  const targetNodes = target && objectsOf(target.items, 'nodes').map(({ metadata }) => metadata.name!)
  const nodeNames = mapNodes(objectsOf(items, 'nodes'), targetNodes, choices.node ?? [])
  const conversion = {
    id,
    nodeNames,
    replacesTraefik: hasPackagedTraefik(items),
    traefikGateways: traefikGatewaysOf(items),
  }
  const customTypes = new Set(
    objectsOf(
      items.filter((item) => !omissions.has(item)),
      crdType,
    ).map(({ metadata }) => metadata.name),
  )
  const existing = new Map(target?.items.map((item) => [keyOf(item), item.object]))
  const plan: Plan = { saved, steps: [], leftOut: [], notes: [...saved.notes] }
  for (const item of items) {
    const { type, object: source } = item
    const note = (text: string | undefined) => text && plan.notes.push({ subject: nameOf(item), text })
    const omission = omissions.get(item)
    if (omission || (target && !target.servedTypes.has(type) && !customTypes.has(type))) {
      plan.leftOut.push({ name: nameOf(item), reason: omission ?? 'unsupported' })
      note(
        omission
          ? omissionCaveat(item, omission)
          : `is left out, because Skein does not serve this kind in ${source.apiVersion}`,
      )
      continue
    }
    const converted = { type, object: convert(item, conversion) }
    const present = existing.get(keyOf(converted))
    if (type === 'nodes' && target && !present) {
      note('is not in this cluster: join it, or name its replacement with --node OLD=NEW')
      continue
    }
    const step: Step = {
      ...converted,
      source,
      present,
      stage: stageOf(item, customTypes),
      action: 'create',
      volume: nodeVolumeOf(converted),
    }
    if (target?.isDone(keyOf(step))) step.action = 'done'
    else if (isMerged(step)) step.action = present ? 'merge' : 'create'
    else if (present && present.metadata.annotations?.[importedAnnotation] !== id) resolveConflict(step)
    if (step.action === 'keep' && type !== crdType) note('exists in this cluster already, and is not replaced')
    if (isPending(step)) for (const text of caveatsOf(item, omittedNames)) note(text)
    if (isPending(step)) note(gatewayCaveat(converted, conversion.traefikGateways))
    if (isPending(step) && (customTypes.has(type) || type.endsWith('.helm.cattle.io')))
      for (const text of renamingCaveats(source, nodeNames)) note(text)
    plan.steps.push(step)
  }
  noteMissingReferences(plan, target)
  planServices(plan, target)
  requireEncryption(plan, target)
  plan.steps.sort((a, b) => rankOf(a) - rankOf(b))
  return plan
}

function noteMissingReferences({ saved, steps, leftOut, notes }: Plan, target: Target | undefined): void {
  const available = new Set([...saved.items.filter(hasCounterpart), ...(target?.items ?? []), ...steps].map(nameOf))
  const missing = new Map(
    leftOut.flatMap(({ name, reason }) =>
      reason === 'generated' || available.has(name) ? [] : [[name, reason] as const],
    ),
  )
  for (const step of steps.filter(isPending)) {
    for (const name of referencesOf(step).intersection(missing)) {
      const text = `refers to ${name}, which is left out (${missing.get(name)}): create it, or change the reference`
      notes.push({ subject: nameOf(step), text })
    }
  }
}

/** Otherwise the imported pods would send their traffic in clear text on the LAN. */
function requireEncryption({ steps }: Plan, target: Target | undefined): void {
  const nodes = objectsOf(target?.items ?? [], 'nodes')
  const plain = nodes.filter((node) => !alwaysEncrypts(node)).map(({ metadata }) => metadata.name)
  if (nodes.length < 2 || plain.length === 0) return
  for (const step of steps)
    if (step.type === 'nodes' && isPending(step) && wasEncrypted(step.source))
      step.problem = `encrypted its pod traffic: run skein install --encrypt always on ${plain.join(', ')}, or accept clear text on the LAN with --skip`
}

function resolveConflict(step: Step): void {
  const dataOf = (secret: unknown) => at<Record<string, string>>(secret, 'data') ?? {}
  const isOtherSecret =
    step.type === 'secrets' &&
    Object.entries(dataOf(step.object)).some(([key, value]) => dataOf(step.present)[key] !== value)
  // Workloads would start on the wrong data, or with a password or key that does not fit their data.
  if (isOtherSecret || step.type === 'persistentvolumeclaims' || step.type === 'persistentvolumes')
    step.problem = 'exists in this cluster with other data: delete it here, or keep it with --skip'
  else step.action = 'keep'
}

function planServices({ saved, steps, notes }: Plan, target: Target | undefined): void {
  const services = steps.filter((step) => step.type === 'services' && isPending(step) && !step.present)
  const taken = allocationsOf(objectsOf(target?.items ?? [], 'services'))
  const ranges = rangesOf(objectsOf(target?.items ?? [], rangeType))
  for (const step of services) {
    const changes = fitService(step.object, taken, ranges.length > 0 ? ranges : undefined)
    step.isReallocated = changes.length > 0
    notes.push(...changes.map((text) => ({ subject: nameOf(step), text })))
  }
  if (ranges.length === 0) return
  for (const item of missingRanges(
    objectsOf(services, 'services'),
    ranges,
    rangesOf(objectsOf(saved.items, rangeType)),
  )) {
    steps.push({ ...item, source: item.object, stage: 'configuration', action: 'create' })
    notes.push({ subject: nameOf(item), text: 'is added, so that Services keep their addresses' })
  }
}
