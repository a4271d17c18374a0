/** Devices that pods claim. */
import type { DeviceTaintRule, ResourceClaim, ResourceSlice } from '../../schema/generated/types/resource-v1.ts'
import { ageOf, columnsOf, nameOf, type Printer, printer, since } from './column.ts'

const claim = printer<ResourceClaim>(columnsOf('Name', 'State', 'Age'), (o, nowMs) => {
  const { allocation, reservedFor = [] } = o.status ?? {}
  const isDeleted = o.metadata?.deletionTimestamp !== undefined
  const states = isDeleted ? ['deleted'] : allocation ? [] : ['pending']
  if (allocation) states.push('allocated', ...(reservedFor.length > 0 ? ['reserved'] : []))
  return [nameOf(o), states.join(','), ageOf(o, nowMs)]
})

const slice = printer<ResourceSlice>(columnsOf('Name', 'Node', 'Driver', 'Pool', 'Age'), (o, nowMs) => [
  nameOf(o),
  o.spec?.nodeName ?? '',
  o.spec?.driver ?? '',
  o.spec?.pool?.name ?? '',
  ageOf(o, nowMs),
])

const taintRule = printer<DeviceTaintRule>(
  columnsOf('Name', 'Key', 'Value', 'Effect', 'TimeAdded', 'Age'),
  (o, nowMs) => {
    const { key, value = '', effect, timeAdded } = o.spec.taint!
    return [nameOf(o), key, value, effect, timeAdded ? since(timeAdded, nowMs) : '', ageOf(o, nowMs)]
  },
)

export const devicePrinters: Record<string, Printer> = {
  'resource.k8s.io/DeviceTaintRule': taintRule,
  'resource.k8s.io/ResourceClaim': claim,
  'resource.k8s.io/ResourceSlice': slice,
}
