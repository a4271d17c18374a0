import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../object/meta.ts'
import { podRequest } from '../../scheduler/model/resources.ts'
import { exactMillis } from './measurement.ts'

/**
 * Each pod's request of a resource in thousandths, by pod name: for all containers, one container, or the pod level.
 * Throws upstream's message if a request is missing, because no percentage can be computed.
 * Source: pkg/controller/podautoscaler/replica_calculator.go, calculateRequests.
 */
export function requestsOf(pods: readonly Pod[], resource: string, container = ''): Map<string, bigint> {
  return new Map(
    pods.map((pod) => {
      const isOfPod = container === '' && Object.keys(pod.spec?.resources?.requests ?? {}).some(isPodLevel)
      return [nameOf(pod), isOfPod ? podLevelRequest(pod, resource) : containersRequest(pod, resource, container)]
    }),
  )
}

const isPodLevel = (resource: string) =>
  resource === 'cpu' || resource === 'memory' || resource.startsWith('hugepages-')

function podLevelRequest({ metadata, spec }: Pod, resource: string): bigint {
  const amount = podRequest({ spec }).amounts[resource]
  if (amount === undefined) throw new Error(`missing pod-level request for ${resource} in Pod ${metadata?.name}`)
  return resource === 'cpu' ? BigInt(amount) : BigInt(amount) * 1000n
}

function containersRequest(pod: Pod, resource: string, container: string): bigint {
  const { containers = [], initContainers = [] } = pod.spec ?? {}
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')
  const all: Container[] = [...containers, ...sidecars]
  const counted = container === '' ? all : all.filter(({ name }) => name === container)
  if (container !== '' && counted.length === 0)
    throw new Error(`container ${container} not found in Pod ${nameOf(pod)}`)
  let sum = 0n
  for (const { name, resources } of counted) {
    const request = resources?.requests?.[resource]
    if (request === undefined) {
      throw new Error(`missing request for ${resource} in container ${name} of Pod ${nameOf(pod)}`)
    }
    sum += exactMillis(request)
  }
  return sum
}
