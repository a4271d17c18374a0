/** `example.com/gpu: 1` in a container, where a DeviceClass stands for that name: the scheduler writes the claim itself. */

import { pods } from '../../../../api/schema/generated/resources.ts'
import type { ContainerExtendedResourceRequest, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { DeviceClass, ResourceClaim } from '../../../../api/schema/generated/types/resource-v1.ts'
import { quantityValue } from '../../../../api/schema/quantity.ts'
import { classResourcePrefix, extendedClaimAnnotation } from '../../../../api/schema/resource-claims.ts'
import { controllerReference, nameOf, namespaceOf } from '../../object/meta.ts'

export interface ExtendedClaim {
  claim: ResourceClaim
  requestMappings: ContainerExtendedResourceRequest[]
}

/** The DeviceClass of an extended resource; of several the newest, then the first by name. */
export function classOfResource(resource: string, classes: readonly DeviceClass[]): DeviceClass | undefined {
  const made = ({ metadata }: DeviceClass) => metadata?.creationTimestamp ?? ''
  return classes
    .filter((one) => one.spec.extendedResourceName === resource || classResourcePrefix + nameOf(one) === resource)
    .sort((a, b) => made(b).localeCompare(made(a)) || nameOf(a).localeCompare(nameOf(b)))[0]
}

/** @param classNames by resource */
export function extendedClaimOf(pod: Pod, classNames: ReadonlyMap<string, string>): ExtendedClaim {
  const parts = [...classNames.keys()].sort().map((resource) => requestsFor(pod, resource, classNames.get(resource)!))
  const metadata = {
    namespace: namespaceOf(pod),
    generateName: `${nameOf(pod).slice(0, 200).replace(/\.$/, '')}-extended-resources-`,
    annotations: { [extendedClaimAnnotation]: 'true' },
    ownerReferences: [controllerReference(pods, pod)],
  }
  const requests = parts.flatMap((part) => part.requests).sort((a, b) => (a.name < b.name ? -1 : 1))
  return {
    claim: { metadata, spec: { devices: { requests } } },
    requestMappings: parts.flatMap(({ mappings }) => mappings),
  }
}

/** An init container borrows the devices of containers that start after it; for what these lack, all share one request. */
function requestsFor({ spec }: Pod, resourceName: string, deviceClassName: string) {
  const { initContainers = [], containers } = spec!
  const users = [...initContainers, ...containers]
    .map(({ name: containerName, resources: { requests = {} } = {}, restartPolicy }, place) => ({
      containerName,
      place,
      count: quantityValue(requests[resourceName] ?? '0'),
      name: `container-${place}-request-${Object.keys(requests).sort().indexOf(resourceName)}`,
      stays: place >= initContainers.length || restartPolicy === 'Always',
    }))
    .filter(({ count }) => count > 0)
  const staying = users.filter(({ stays }) => stays)
  const uses = staying.map((user) => ({ user, from: user }))
  const passing = users.filter(({ stays }) => !stays)
  for (const user of passing) {
    for (const from of staying) {
      if (from.place < user.place || user.count <= 0) continue
      uses.push({ user, from })
      user.count -= from.count
    }
  }
  const lacking = passing.filter(({ count }) => count > 0)
  const extra = lacking.toSorted((a, b) => b.count - a.count).slice(0, 1)
  uses.push(...lacking.map((user) => ({ user, from: extra[0]! })))
  return {
    requests: [...staying, ...extra].map(({ name, count }) => ({
      name,
      exactly: { deviceClassName, allocationMode: 'ExactCount', count },
    })),
    mappings: uses.map(({ user, from }) => ({
      containerName: user.containerName,
      resourceName,
      requestName: from.name,
    })),
  }
}
