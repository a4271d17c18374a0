import type { ApiObject } from '../../object/object.ts'
import type { PersistentVolumeClaim, Service } from '../generated/types/core-v1.ts'
import type { ResourceClaim } from '../generated/types/resource-v1.ts'
import { parseQuantity, type Quantity } from '../quantity.ts'
import { type Amounts, addTo, count, raiseTo, type Sum } from './amounts.ts'
import { classResourceUsage } from './class-resources.ts'
import { type Evaluator, selects } from './evaluator.ts'

const isWrittenItself: Evaluator['handles'] = ({ subresource }) => subresource === ''

/** Source: k8s.io/kubernetes/pkg/quota/v1/evaluator/core/services.go. */
export const serviceEvaluator: Evaluator = {
  tracks: (limit) => ['count/services', 'services', 'services.nodeports', 'services.loadbalancers'].includes(limit),
  handles: isWrittenItself,
  changesWithoutWrite: (before, object) => before.spec?.type !== object.spec?.type,
  usageOf(object) {
    const { type, ports = [], allocateLoadBalancerNodePorts } = (object as unknown as Service).spec ?? {}
    const isBalanced = type === 'LoadBalancer'
    const isByHand = isBalanced && allocateLoadBalancerNodePorts === false
    const onNodes = isByHand ? ports.filter(({ nodePort }) => nodePort) : isBalanced || type === 'NodePort' ? ports : []
    return new Map([
      ['count/services', count(1)],
      ['services', count(1)],
      ['services.loadbalancers', count(isBalanced ? 1 : 0)],
      ['services.nodeports', count(onNodes.length)],
    ])
  },
}

const ofClass = '.storageclass.storage.k8s.io/'
const claimLimits = ['persistentvolumeclaims', 'requests.storage']
const asClaim = (object: ApiObject | undefined) => object as unknown as PersistentVolumeClaim | undefined

/** Source: k8s.io/kubernetes/pkg/quota/v1/evaluator/core/persistent_volume_claims.go. */
export const pvcEvaluator: Evaluator = {
  tracks: (limit) =>
    limit === 'count/persistentvolumeclaims' ||
    claimLimits.some((name) => limit === name || limit.endsWith(ofClass + name)),
  handles: ({ subresource, object, current }) =>
    subresource === '' || (subresource === 'status' && hasClaimUsageChanged(asClaim(current)!, asClaim(object)!)),
  usageOf(object) {
    const { metadata, spec, status } = asClaim(object)!
    const usage: Sum = new Map([['count/persistentvolumeclaims', count(1)]])
    const own: Sum = new Map([['persistentvolumeclaims', count(1)]])
    const asked = wholeBytes(spec?.resources?.requests?.storage)
    const allocated = wholeBytes(status?.allocatedResources?.storage)
    if (asked) own.set('requests.storage', allocated && allocated.nanos > asked.nanos ? allocated : asked)
    const name = metadata?.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec?.storageClassName
    for (const [limit, amount] of own) {
      usage.set(limit, amount)
      if (name) usage.set(name + ofClass + limit, amount)
    }
    return usage
  },
  changesWithoutWrite: (before, object) => hasClaimUsageChanged(asClaim(before)!, asClaim(object)!),
  isInScope: (scope, object) =>
    scope.scopeName === 'VolumeAttributesClass' && selects(scope, attributesClassesOf(asClaim(object)!)),
}

/** A quota counts whole bytes. */
function wholeBytes(text: string | undefined): Quantity | undefined {
  const amount = text === undefined ? undefined : parseQuantity(text)
  if (!amount) return undefined
  const rest = amount.nanos % 1_000_000_000n
  return rest === 0n ? amount : { ...amount, nanos: amount.nanos - rest + 1_000_000_000n }
}

function attributesClassesOf({ spec, status }: PersistentVolumeClaim): string[] {
  const names = [
    spec?.volumeAttributesClassName,
    status?.currentVolumeAttributesClassName,
    status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
  ]
  return [...new Set(names.filter((name): name is string => Boolean(name)))]
}

function hasClaimUsageChanged(before: PersistentVolumeClaim, claim: PersistentVolumeClaim): boolean {
  const allocated = [before, claim].map(({ status }) => status?.allocatedResources?.storage)
  const classes = [before, claim].map((one) => attributesClassesOf(one).sort().join())
  return allocated[0] !== allocated[1] || classes[0] !== classes[1]
}

const devices = '.deviceclass.resource.k8s.io/devices'
/** What a request for all devices may come to. Source: k8s.io/api/resource/v1, AllocationResultsMaxSize. */
const mostDevices = 32

/** Source: k8s.io/kubernetes/pkg/quota/v1/evaluator/core/resource_claims.go. */
export const resourceClaimEvaluator: Evaluator = {
  tracks: (limit) =>
    limit === 'count/resourceclaims.resource.k8s.io' ||
    limit.endsWith(devices) ||
    (limit.startsWith('requests.') && limit.includes('/')),
  dependsOnOthers: true,
  handles: isWrittenItself,
  usageOf(object, _, around) {
    const claim = object as unknown as ResourceClaim
    const byClass: Sum = new Map()
    const usage: Sum = new Map([['count/resourceclaims.resource.k8s.io', count(1)]])
    for (const { exactly, firstAvailable = [] } of claim.spec.devices?.requests ?? []) {
      // Of alternatives the most that may be taken of each class.
      const most: Sum = new Map()
      for (const one of exactly ? [exactly] : firstAvailable) raiseTo(most, devicesOf(one))
      addTo(byClass, most)
    }
    for (const [name, amount] of byClass) usage.set(name + devices, amount)
    if (around) addTo(usage, classResourceUsage(claim, byClass, around))
    return usage
  },
}

function devicesOf(request: { deviceClassName: string; allocationMode?: string; count?: number }): Amounts {
  const { deviceClassName, allocationMode, count: wanted = 0 } = request
  const amount = allocationMode === 'All' ? mostDevices : allocationMode === 'ExactCount' ? wanted : 0
  return new Map([[deviceClassName, count(amount)]])
}
