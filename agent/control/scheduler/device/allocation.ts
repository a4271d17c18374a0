import type { NodeSelector, NodeSelectorTerm } from '../../../../api/schema/generated/types/core-v1.ts'
import type {
  AllocationResult,
  DeviceAllocationConfiguration,
  ResourceClaim,
} from '../../../../api/schema/generated/types/resource-v1.ts'
import type { DeviceAllocation } from './allocator.ts'
import { appliesToRequest } from './request.ts'

/** The allocation result for one ResourceClaim's status. */
export function allocationOf(
  claim: ResourceClaim,
  all: DeviceAllocation[],
  nodeName: string,
  newId: () => string,
): AllocationResult {
  const grants = all.filter(({ alternative }) => alternative.claim === claim)
  const results = grants.map(({ alternative, offer: { driver, pool, device }, share }) => ({
    request: alternative.name,
    driver,
    pool,
    device: device.name,
    adminAccess: alternative.adminAccess || undefined,
    tolerations: alternative.tolerations,
    bindingConditions: device.bindingConditions,
    bindingFailureConditions: device.bindingFailureConditions,
    shareID: share && newId(),
    consumedCapacity: share && Object.keys(share).length > 0 ? share : undefined,
  }))
  return {
    devices: { results: unlessEmpty(results), config: unlessEmpty(configurationsOf(claim, grants)) },
    nodeSelector: commonReach(grants, nodeName),
  }
}

const unlessEmpty = <T>(list: T[]) => (list.length > 0 ? list : undefined)

/** Those of the classes first: drivers let the later ones win. */
function configurationsOf(claim: ResourceClaim, grants: DeviceAllocation[]): DeviceAllocationConfiguration[] {
  const alternatives = [...new Set(grants.map(({ alternative }) => alternative))]
  const ofClasses = [...Map.groupBy(alternatives, ({ deviceClass }) => deviceClass)].flatMap(([{ spec }, users]) =>
    (spec.config ?? []).map(({ opaque }) => ({ source: 'FromClass', requests: users.map(({ name }) => name), opaque })),
  )
  const own = (claim.spec.devices?.config ?? []).filter(
    ({ requests }) => !requests?.length || alternatives.some((alternative) => appliesToRequest(requests, alternative)),
  )
  return [...ofClasses, ...own.map((config) => ({ source: 'FromClaim', ...config }))]
}

/** Undefined: every node. A slice's selector has one term. */
function commonReach(grants: DeviceAllocation[], nodeName: string): NodeSelector | undefined {
  if (grants.some(({ offer }) => offer.reach.nodeName || offer.device.bindsToNode)) {
    return { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [nodeName] }] }] }
  }
  const terms = grants.flatMap(({ offer }) => offer.reach.nodeSelector?.nodeSelectorTerms ?? [])
  if (terms.length === 0) return undefined
  const all = (field: keyof NodeSelectorTerm) => {
    const requirements = terms.flatMap((term) => term[field] ?? [])
    const texts = requirements.map(({ key, operator, values = [] }) => `${key} ${operator} ${values.toSorted()}`)
    return unlessEmpty(requirements.filter((_, i) => texts.indexOf(texts[i]!) === i))
  }
  return { nodeSelectorTerms: [{ matchExpressions: all('matchExpressions'), matchFields: all('matchFields') }] }
}
