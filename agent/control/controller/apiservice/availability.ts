import { timestamp } from '../../../../api/object/time.ts'
import { apiservices, endpointslices, services as servicesRef } from '../../../../api/schema/generated/resources.ts'
import type {
  APIService,
  APIServiceCondition,
  ServiceReference,
} from '../../../../api/schema/generated/types/apiregistration-v1.ts'
import type { EndpointSlice } from '../../../../api/schema/generated/types/discovery-v1.ts'
import type { ClusterAuthority } from '../../controller-runtime/cluster-authority.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { keyFor, keyOf, nameOf, namespaceOf } from '../../object/meta.ts'

type Finding = Pick<APIServiceCondition, 'status' | 'reason' | 'message'>

const no = (reason: string, message: string): Finding => ({ status: 'False', reason, message })

/** Slices of whoever writes them, by `namespace/service`. */
const sliceIndex = 'service of any slice'

/** An end of its server that nothing tells of is found after so long. */
const lookMs = 30_000
const shortestLookMs = 500

/**
 * Sets each APIService's Available condition. Requests are proxied only to available servers.
 * Source: k8s.io/kube-aggregator/pkg/controllers/status/remote.
 */
export function apiServiceAvailabilityController(
  { informers, clock }: ControlContext,
  { probe }: Pick<ClusterAuthority, 'probe'>,
): ControllerDefinition {
  const apis = informers.indexed(apiservices, 'service', ({ spec }) => {
    return spec?.service ? [keyFor(spec.service.namespace ?? '', spec.service.name ?? '')] : []
  })
  const services = informers.of(servicesRef)
  const slices = informers.indexed(endpointslices, sliceIndex, (slice) => [serviceKeyOf(slice)])
  const behind = (key: string) => apis.byIndex('service', key).map(nameOf)

  const look = async (api: APIService, { namespace = '', name = '', port = 443 }: ServiceReference) => {
    const key = keyFor(namespace, name)
    const service = services.get(key)
    const called = `service/${name} in "${namespace}"`
    if (!service) return no('ServiceNotFound', `${called} is not present`)
    if (service.spec?.type === 'ClusterIP') {
      const named = service.spec.ports?.find((candidate) => candidate.port === port)
      if (!named) return no('ServicePortError', `${called} is not listening on port ${port}`)
      const found = slices.byIndex(sliceIndex, key)
      if (found.length === 0) return no('EndpointsNotFound', `cannot find endpointslices for ${called}`)
      if (!found.some((slice) => isReady(slice, named.name ?? ''))) {
        const why = `have no addresses with port name ${JSON.stringify(named.name ?? '')}`
        return no('MissingEndpoints', `endpointslices for ${called} ${why}`)
      }
    }
    const wrong = await probe(api)
    if (wrong) return no('FailedDiscoveryCheck', wrong)
    return { status: 'True', reason: 'Passed', message: 'all checks passed' }
  }

  return {
    name: 'apiservice-status',
    watches: [
      watch(apiservices, (api: APIService) => [nameOf(api)]),
      watch(servicesRef, (service) => behind(keyOf(service))),
      watch(endpointslices, (slice: EndpointSlice) => behind(serviceKeyOf(slice))),
    ],
    async reconcile(name, writer) {
      const api = apis.get(name)
      if (!api) return undefined
      const { service } = api.spec ?? {}
      const found = service ? await look(api, service) : local
      const conditions = api.status?.conditions ?? []
      const before = conditions.find(({ type }) => type === 'Available')
      const nowMs = clock.nowMs()
      const isSame = before?.status === found.status
      const lastTransitionTime = (isSame && before?.lastTransitionTime) || timestamp(nowMs)
      if (!isSame || before?.reason !== found.reason || before?.message !== found.message) {
        const others = conditions.filter(({ type }) => type !== 'Available')
        const next = [...others, { type: 'Available', ...found, lastTransitionTime }]
        await writer.updateStatus(apiservices, { ...api, status: { ...api.status, conditions: next } })
      }
      if (!service) return undefined
      if (found.status === 'True') return lookMs
      // One that has just come is about to answer; one that is long gone can wait.
      return Math.min(lookMs, Math.max(shortestLookMs, (nowMs - Date.parse(lastTransitionTime)) / 4))
    },
  }
}

const local: Finding = { status: 'True', reason: 'Local', message: 'Local APIServices are always available' }

function serviceKeyOf(slice: EndpointSlice): string {
  return keyFor(namespaceOf(slice), slice.metadata?.labels?.['kubernetes.io/service-name'] ?? '')
}

function isReady({ endpoints, ports }: EndpointSlice, portName: string): boolean {
  const hasPort = ports?.some(({ name, port }) => (name ?? '') === portName && port !== undefined) ?? false
  return hasPort && (endpoints?.some(({ conditions }) => conditions?.ready !== false) ?? false)
}
