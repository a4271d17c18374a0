import type { Strategy } from '../../resource/definition.ts'
import { atPath } from '../../resource/selection/filter.ts'
import type { Service } from '../../schema/generated/types/core-v1.ts'
import { ServiceAllocation, type ServiceRanges } from './allocation.ts'
import { dropFieldsOfOldType } from './type.ts'

/** Upstream: pkg/registry/core/service. */
export function serviceStrategy(ranges: ServiceRanges): Strategy {
  const allocation = new ServiceAllocation(ranges)
  return {
    fields: { 'spec.clusterIP': atPath('spec.clusterIP'), 'spec.type': atPath('spec.type') },
    returnsDeleted: true,
    isMadeByUpdate: true,
    prepareForCreate(object) {
      object.status = { loadBalancer: {} }
    },
    prepareForUpdate: (object, current) => dropFieldsOfOldType(object as Service, current as Service),
    allocate: (object, current, draft, view) => allocation.allocate(object, current, draft, view),
  }
}
