/** Claims of devices, and the slices in which drivers tell what there is. Upstream: pkg/registry/resource. */
import type { ApiObject } from '../object/object.ts'
import type { FieldCause } from '../object/status.ts'
import { timestamp } from '../object/time.ts'
import type { ClusterView, Strategy } from '../resource/definition.ts'
import { atPath } from '../resource/selection/filter.ts'
import { namespaces } from '../schema/generated/resources.ts'
import type * as resource from '../schema/generated/types/resource-v1.ts'
import { deviceId, validateResourceClaimStatus } from '../schema/validation/resource/claim-status.ts'
import { FieldErrors } from '../schema/validation/rule/field-error.ts'
import { type DisabledFields, dropDisabled, dropping } from './fields/disabled-fields.ts'

const adminLabel = 'resource.kubernetes.io/admin-access'

/** Devices that others use are for namespaces whose label allows it. Upstream: AuthorizedForAdmin. */
function refuseAdminAccess(
  asking: number,
  path: string,
  namespace: string | undefined,
  view: ClusterView,
): FieldCause[] {
  if (asking < 0) return []
  const labels = view.get(namespaces, '', namespace ?? '')?.object.metadata.labels
  if (labels?.[adminLabel] === 'true') return []
  const errors = new FieldErrors()
  const detail = `admin access to devices requires the \`${adminLabel}: true\` label on the containing namespace`
  errors.forbidden(`${path}[${asking}].adminAccess`, detail)
  return errors.causes
}

function refuseAsking({ devices }: resource.ResourceClaimSpec, { metadata }: ApiObject, view: ClusterView) {
  const asking = (devices?.requests ?? []).findIndex(({ exactly }) => exactly?.adminAccess)
  return refuseAdminAccess(asking, 'spec.devices.requests', metadata.namespace, view)
}

/** Once given, access stays while the claim has its devices. */
function refuseGiving(claim: resource.ResourceClaim, current: resource.ResourceClaim, view: ClusterView) {
  const givenIn = ({ status }: resource.ResourceClaim) =>
    (status?.allocation?.devices?.results ?? []).findIndex(({ adminAccess }) => adminAccess)
  if (givenIn(current) >= 0) return []
  return refuseAdminAccess(givenIn(claim), 'status.allocation.devices.results', claim.metadata?.namespace, view)
}

const derived = { derivedAttributes: 'constraints apply only to attributes that drivers report' }
const disabledInClaim: DisabledFields = {
  spec: { devices: { requests: { exactly: derived, firstAvailable: derived } } },
}

export const resourceClaimStrategy: Strategy = {
  ...dropping(disabledInClaim),
  validateCreate(object, view) {
    return refuseAsking((object as resource.ResourceClaim).spec, object, view)
  },
  prepareForStatusUpdate(object, current) {
    forgetFreedDevices(object as resource.ResourceClaim, current as resource.ResourceClaim)
  },
  validateStatusUpdate(object, current, view) {
    const [claim, before] = [object as resource.ResourceClaim, current as resource.ResourceClaim]
    return [...refuseGiving(claim, before, view), ...validateResourceClaimStatus(claim, before)]
  },
}

export const resourceClaimTemplateStrategy: Strategy = {
  ...dropping({ spec: disabledInClaim }),
  validateCreate(object, view) {
    return refuseAsking((object as unknown as resource.ResourceClaimTemplate).spec.spec, object, view)
  },
}

/** What drivers told of devices that the claim no longer has: who takes them away may not know of that field. */
function forgetFreedDevices({ status }: resource.ResourceClaim, current: resource.ResourceClaim): void {
  if (!status?.devices) return
  const allocated = ({ allocation }: resource.ResourceClaimStatus = {}) =>
    new Set(allocation?.devices?.results?.map(deviceId))
  const kept = allocated(status)
  const freed = new Set([...allocated(current.status)].filter((id) => !kept.has(id)))
  status.devices = status.devices.filter((device) => !freed.has(deviceId(device)))
  if (status.devices.length === 0) delete status.devices
}

const disabledInSlice: DisabledFields = {
  spec: {
    partitionTypeAttribute: 'partitions are not counted by type',
    skipNodeOperations: "the node's driver is asked to prepare every device",
    devices: {
      nodeAllocatableResources: "devices do not consume their node's CPU or memory",
      consumesCounters: { compatibilityGroups: 'devices can be combined as long as the counters suffice' },
    },
  },
}

export const resourceSliceStrategy: Strategy = {
  hasGeneration: true,
  fields: {
    'spec.nodeName': atPath('spec.nodeName'),
    'spec.driver': atPath('spec.driver'),
    'spec.pool.name': atPath('spec.pool.name'),
  },
  prepareForCreate(object, view, context) {
    dropDisabled(disabledInSlice, object, undefined, context)
    prepareDevices(object, undefined, view)
  },
  prepareForUpdate(object, current, view, context) {
    dropDisabled(disabledInSlice, object, current, context)
    prepareDevices(object, current, view)
  },
}

/** Dates new taints, and drops fields that upstream has not switched on yet unless the slice had them already. */
function prepareDevices(object: ApiObject, current: ApiObject | undefined, view: ClusterView): void {
  const devicesOf = (slice: ApiObject | undefined) => (slice as resource.ResourceSlice | undefined)?.spec.devices ?? []
  const now = timestamp(view.nowMs)
  const before = devicesOf(current)
  const hadLists = before.some(({ attributes }) => Object.values(attributes ?? {}).some(hasList))
  for (const device of devicesOf(object)) {
    for (const taint of device.taints ?? []) taint.timeAdded ??= now
    if (hadLists) continue
    for (const attribute of Object.values(device.attributes ?? {})) for (const name of lists) delete attribute[name]
  }
}

const lists = ['bools', 'ints', 'strings', 'versions'] as const

function hasList(attribute: resource.DeviceAttribute): boolean {
  return lists.some((name) => attribute[name])
}

const taintOf = (rule: ApiObject) => (rule as unknown as resource.DeviceTaintRule).spec.taint!

/** Tolerations count from when the taint got its effect. */
export const taintRuleStrategy: Strategy = {
  hasGeneration: true,
  prepareForCreate(rule, { nowMs }) {
    taintOf(rule).timeAdded ??= timestamp(nowMs)
  },
  prepareForUpdate(rule, current, { nowMs }) {
    const [taint, before] = [taintOf(rule), taintOf(current)]
    taint.timeAdded ??= before.timeAdded
    if (taint.effect !== before.effect && taint.timeAdded === before.timeAdded) taint.timeAdded = timestamp(nowMs)
  },
}
