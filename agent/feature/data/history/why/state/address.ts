import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import { type AddressState, addressDown, addressReasons, placeText } from '../../../../network/addresses/index.ts'
import type { Facts, Finding } from './facts.ts'
import { ageText, limited } from './finding.ts'

const verbs = { serving: 'serves', down: 'does not serve', idle: 'does not serve', unknown: 'may or may not serve' }

function findingOf(facts: Facts, one: AddressState): Finding {
  const { state, reason, holder, sinceMs, workloads = [] } = one
  const by = holder ? ` on ${holder}` : ''
  const time = state === 'down' ? ` (for ${ageText(facts, sinceMs)})` : ''
  const text = `${placeText(one)} ${verbs[state]}${by}${time}${reason ? `, because ${addressReasons[reason]}` : ''}`
  if (state !== 'down') return { text }
  if (reason !== 'no-ready-pod' && reason !== 'pods-unreachable') return { text, action: addressDown([one]).remedy }
  // The explanation of a Gateway does not reach its routes' workloads.
  const [namespace, kind, name] = workloads[0]?.split('/') ?? []
  const isOwn = one.kind !== 'Service' && one.kind !== 'Ingress' && namespace === one.namespace
  return { text, action: isOwn ? `see skein why ${kind}/${name} -n ${namespace}` : undefined }
}

/** Adds what the nodes observe at the object's addresses. An address that is down outweighs ready pods. */
export function withAddresses(facts: Facts, kind: string, object: KubernetesObject, findings: Finding[]): Finding[] {
  const { namespace, name } = object.metadata!
  const own = facts.addresses().filter((one) => one.kind === kind && one.namespace === namespace && one.name === name)
  const { down = [], others = [] } = Object.groupBy(own, ({ state }) => (state === 'down' ? 'down' : 'others'))
  const listed = (states: AddressState[]): Finding[] =>
    limited(
      states.map((one) => findingOf(facts, one)),
      'addresses',
    )
  const [first, ...notes] = findings
  if (down.length === 0 || (first && !first.isHealthy)) return [...findings, ...listed([...down, ...others])]
  return [{ text: `${kind} ${name} does not serve its clients`, causes: listed(down) }, ...notes, ...listed(others)]
}
