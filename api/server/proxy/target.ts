import { badRequest, unavailable } from '../../object/status.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import { getObject } from '../../resource/read/get.ts'
import type { OnStaleRead } from '../../resource/read/newest.ts'
import type { Registry } from '../../resource/registry.ts'
import { endpointslices, pods } from '../../schema/generated/resources.ts'
import type { Pod, Service } from '../../schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../schema/generated/types/discovery-v1.ts'
import { podRef } from '../pod/container.ts'
import type { PodRef, PodStreams } from '../pod/pod-streams.ts'
import { isProxyable } from './address.ts'

/** `NAME`, `NAME:PORT` or `SCHEME:NAME:PORT`, as the path of a proxy request names what it is for. */
interface ProxyName {
  isTls: boolean
  name: string
  /** A number, a name, or '': whichever it has. */
  port: string
}

/** Where a proxied request goes: to a pod's own address, by way of its node. */
export interface ProxyTarget {
  isTls: boolean
  pod: PodRef
  port: number
}

/** Undefined when it is none. Upstream: k8s.io/apimachinery/pkg/util/net.SplitSchemeNamePort. */
function parseProxyName(id: string): ProxyName | undefined {
  const parts = id.split(':')
  const [scheme, name, port] = parts.length === 3 ? parts : ['', ...parts]
  if (parts.length > 3 || !name || !['', 'http', 'https'].includes(scheme!)) return undefined
  return { isTls: scheme === 'https', name, port: port ?? '' }
}

/** Upstream: ResourceLocation of pkg/registry/core/pod. Throws ApiError. */
export async function podTarget(
  registry: Registry,
  definition: ResourceDefinition,
  namespace: string,
  id: string,
  behind: OnStaleRead,
): Promise<ProxyTarget> {
  const parsed = parseProxyName(id)
  if (!parsed) throw badRequest(`invalid pod request ${JSON.stringify(id)}`)
  const { isTls, name } = parsed
  const item = await getObject(registry, definition, namespace, name, undefined, behind)
  const pod = item.object as unknown as Pod
  const withPorts = pod.spec?.containers?.find((container) => (container.ports?.length ?? 0) > 0)
  const port = parsed.port === '' ? (withPorts?.ports?.[0]?.containerPort ?? (isTls ? 443 : 80)) : Number(parsed.port)
  if (!isPort(port))
    throw badRequest(`invalid pod request ${JSON.stringify(id)}: the port must be a number up to 65535`)
  const ref = podRef(pod)
  if (ref.nodeName === '') throw badRequest(`pod ${name} does not have a host assigned`)
  if (!hasProxyableAddress(pod)) throw badRequest('address not allowed')
  return { isTls, pod: ref, port }
}

/**
 * One of the endpoints that are ready and a pod's, by `chance` (0 to below 1), on a reachable node if there is one.
 * Upstream: ResourceLocation of pkg/registry/core/service. Throws ApiError.
 */
export async function serviceTarget(
  registry: Registry,
  definition: ResourceDefinition,
  namespace: string,
  id: string,
  chance: number,
  behind: OnStaleRead,
  streams: Pick<PodStreams, 'isUnreachable'>,
): Promise<ProxyTarget> {
  const parsed = parseProxyName(id)
  if (!parsed) throw badRequest(`invalid service request ${JSON.stringify(id)}`)
  const item = await getObject(registry, definition, namespace, parsed.name, undefined, behind)
  const endpoints = () => serviceEndpoints(registry, item.object as unknown as Service, parsed.port, chance)
  const endpoint = endpoints().find(({ pod }) => !streams.isUnreachable?.(pod.nodeName)) ?? endpoints().next().value
  if (!endpoint) throw unavailable(`no endpoints available for service ${JSON.stringify(id)}`)
  return { isTls: parsed.isTls, ...endpoint }
}

/**
 * The ready pods behind this port of a service, which is asked for by its name or number: from any of them on, by `chance`.
 * Throws ApiError 503.
 */
export function* serviceEndpoints(
  registry: Registry,
  service: Service,
  port: string,
  chance: number,
): Generator<Omit<ProxyTarget, 'isTls'>, void> {
  const { name = '', namespace = '' } = service.metadata!
  const ready = readyEndpoints(registry, namespace, name, portNameOf(service, port))
  const first = Math.floor(chance * ready.length)
  for (let n = 0; n < ready.length; n++) {
    const { podName, address, port } = ready[(first + n) % ready.length]!
    const pod = registry.view().get(pods, namespace, podName)?.object as unknown as Pod | undefined
    // Whoever writes endpoints could else reach whatever this cluster's nodes reach.
    const isAnothers = pod?.status?.podIPs?.every(({ ip }) => ip !== address)
    if (pod && !isAnothers && hasProxyableAddress(pod)) yield { pod: podRef(pod), port }
  }
}

/** A port asked for by number is the one of this name; the only port need not be asked for. */
function portNameOf({ spec, metadata }: Service, port: string): string {
  const ports = spec?.ports ?? []
  if (port === '' && ports.length === 1) return ports[0]!.name ?? ''
  if (!/^\d+$/.test(port)) return port
  const numbered = ports.find((candidate) => candidate.port === Number(port))
  if (!numbered) throw unavailable(`no service port ${port} found for service ${JSON.stringify(metadata?.name)}`)
  return numbered.name ?? ''
}

interface ReadyEndpoint {
  podName: string
  address: string
  port: number
}

function readyEndpoints(registry: Registry, namespace: string, service: string, portName: string): ReadyEndpoint[] {
  const slices = registry.view().list(endpointslices, namespace) as unknown as EndpointSlice[]
  return slices
    .filter((slice) => slice.metadata?.labels?.['kubernetes.io/service-name'] === service)
    .flatMap(({ ports, endpoints }) => {
      const port = ports?.find((candidate) => (candidate.name ?? '') === portName)?.port
      if (port === undefined) return []
      return (endpoints ?? []).flatMap(({ conditions, targetRef, addresses: [address] }) => {
        const isReady = conditions?.ready !== false && targetRef?.kind === 'Pod' && address !== undefined
        return isReady ? [{ podName: targetRef.name ?? '', address, port }] : []
      })
    })
}

/** The node knows the address of a pod whose status does not tell yet. */
function hasProxyableAddress({ status }: Pod): boolean {
  return !status?.podIP || isProxyable(status.podIP)
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= 65_535
}
