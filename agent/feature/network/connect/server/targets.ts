/** Which Service an address or a name belongs to. */
import type { Registry } from '../../../../../api/resource/registry.ts'
import { pods, services } from '../../../../../api/schema/generated/resources.ts'
import type { Pod, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { PodRef } from '../../../../../api/server/pod/pod-streams.ts'
import { serviceEndpoints } from '../../../../../api/server/proxy/target.ts'

export interface ServiceName {
  namespace: string
  name: string
}

export interface Target extends ServiceName {
  /** Ready pods of the Service's namespace, in the order in which to try them. */
  endpoints: { pod: PodRef; port: number }[]
}

export const isApiService = ({ namespace, name }: ServiceName): boolean =>
  namespace === 'default' && name === 'kubernetes'

export const proxyPath = ({ namespace, name }: ServiceName): string =>
  `/api/v1/namespaces/${namespace}/services/${name}/proxy`

/**
 * The Service with this ClusterIP, or the headless Services that have this pod address and port as an endpoint.
 * @param client selects the endpoint of a Service with session affinity
 */
export function targetsAt(registry: Registry, address: string, port: number, client: string): Target[] {
  const view = registry.view()
  const all = view.list(services) as unknown as Service[]
  const nameOf = ({ metadata }: Service) => ({ namespace: metadata!.namespace!, name: metadata!.name! })
  const endpointsOf = (service: Service, only?: number) => {
    const chance = service.spec?.sessionAffinity === 'ClientIP' ? Bun.hash.crc32(client) / 2 ** 32 : Math.random()
    return (service.spec?.ports ?? [])
      .filter((one) => (one.protocol ?? 'TCP') === 'TCP' && (only === undefined || one.port === only))
      .flatMap((one) => [...serviceEndpoints(registry, { ...service, spec: { ports: [one] } }, '', chance)])
  }
  const owner = all.find(({ spec }) => spec?.clusterIPs?.includes(address))
  if (owner) return [{ ...nameOf(owner), endpoints: endpointsOf(owner, port) }]
  const hasAddress = ({ namespace, name }: PodRef) =>
    (view.get(pods, namespace, name)?.object as Pod | undefined)?.status?.podIPs?.some(({ ip }) => ip === address)
  return all
    .filter(({ spec }) => spec?.clusterIP === 'None')
    .map((one) => ({
      ...nameOf(one),
      endpoints: endpointsOf(one).filter((end) => end.port === port && hasAddress(end.pod)),
    }))
    .filter(({ endpoints }) => endpoints.length > 0)
}

/** The Service of `[...]NAME.NAMESPACE.svc.DOMAIN`. */
export function serviceNamed(labels: readonly string[], domain: string): ServiceName | undefined {
  const suffix = ['svc', ...domain.split('.')]
  const [name = '', namespace = '', ...rest] = labels.slice(-suffix.length - 2)
  // A label on the wire can contain dots and slashes, with which the resolver and the authorizer would see different names.
  const isPlain = labels.every((label) => /^[a-z0-9_-]{1,63}$/.test(label))
  return isPlain && Bun.deepEquals(rest, suffix) ? { namespace, name } : undefined
}
