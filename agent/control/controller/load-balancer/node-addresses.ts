import { isEqualJson } from '../../../../api/object/json-value.ts'
import { configmaps, nodes as nodesRef, services as servicesRef } from '../../../../api/schema/generated/resources.ts'
import type { Node, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import { isAddressed, networksAnnotation, planName } from '../../../network/announce/plan.ts'
import { proxyStateOf } from '../../../network/ingress/node-state.ts'
import type { ControlContext } from '../../loop/context.ts'
import { type ControllerDefinition, type Watch, watch } from '../../loop/controller.ts'
import { isDeleting, keyOf } from '../../object/meta.ts'
import { nodesClass } from './kinds.ts'
import { type Outcome, tellService } from './service-status.ts'

export const planKey = `kube-system/${planName}`

export const isExcluded = (node: Node): boolean =>
  isDeleting(node) || node.metadata?.labels?.['node.kubernetes.io/exclude-from-external-load-balancers'] !== undefined

/** Any other class names another implementation. */
export const mayHaveNodes = ({ spec }: Service): boolean => [undefined, nodesClass].includes(spec?.loadBalancerClass)

/**
 * Where a service of type LoadBalancer is reached without a pool: the nodes themselves forward its ports, so that every ready
 * node's outer address is an ingress: a public one, else one of its own network, else that of the mesh, which stands first.
 * Who asks for the address of a node by `loadBalancerIP` has that one alone; no other address is given, since packets to it
 * would be anybody's.
 */
function nodeAddressesOf(service: Service, nodes: readonly Node[]): string[] {
  const { type, loadBalancerIP: asked } = service.spec ?? {}
  if (type !== 'LoadBalancer' || !mayHaveNodes(service)) return []
  const ready = nodes.filter((node) => isReady(node) && !isExcluded(node))
  const hasAsked = (node: Node) => node.status?.addresses?.some(({ address }) => address === asked) ?? false
  if (asked && nodes.some(hasAsked)) return ready.some(hasAsked) ? [asked] : []
  const addresses = ready.map((node) => {
    const of = (kind: string) =>
      (node.status?.addresses ?? []).filter(({ type }) => type === kind).map(({ address }) => address)
    const [mesh, ...own] = of('InternalIP')
    return of('ExternalIP')[0] ?? own[0] ?? mesh
  })
  return [...new Set(addresses.filter((address) => address !== undefined))].sort()
}

/** A service that is not there yet does not take the ports of all Ingresses, unless its class says that it shall. */
export function outcomeAtNodes(service: Service, nodes: readonly Node[]): Outcome {
  const addresses = nodeAddressesOf(service, nodes)
  const hasAddress = (node: Node) => node.status?.addresses?.some(({ address }) => addresses.includes(address))
  const wasFirst = !isAddressed(service) && service.status?.loadBalancer?.ingress?.length
  if (wasFirst || addresses.length === 0 || service.spec?.loadBalancerClass === nodesClass) return { addresses }
  const ofProxy = nodes.filter(hasAddress).flatMap((node) => proxyStateOf(node).ports)
  const taken = service.spec?.ports?.find(({ protocol, port }) => protocol === 'TCP' && ofProxy.includes(port))
  if (taken === undefined) return { addresses }
  const message = `port ${taken.port} of the nodes serves Ingresses and Gateways: add a pool (skein pool add), choose another port, or take it from them by loadBalancerClass ${nodesClass}`
  return { addresses: [], verdict: { status: 'False', reason: 'PortInUse', message } }
}

const isReady = ({ status }: Node): boolean =>
  status?.conditions?.some((c) => c.type === 'Ready' && c.status === 'True') ?? false

/** Gives these keys when nodes change in a way that matters to load balancers. */
export function watchNodes(keys: () => string[]): Watch {
  const faceOf = (node: Node) => ({
    addresses: node.status?.addresses,
    isReady: isReady(node),
    proxyPorts: proxyStateOf(node).ports,
    labels: node.metadata?.labels,
    networks: node.metadata?.annotations?.[networksAnnotation],
  })
  const updated: Watch['updated'] = (a, b) => (isEqualJson(faceOf(a as Node), faceOf(b as Node)) ? [] : keys())
  return { ref: nodesRef, added: keys, updated, deleted: keys }
}

/** Where there are no pools, or they are MetalLB's own. `othersClass`: that of its services, '' for those without one. */
export function nodeAddressController(
  { informers, clock }: ControlContext,
  othersClass?: string,
): ControllerDefinition {
  const services = informers.of(servicesRef)
  const balanced = () => services.list().filter(({ spec }) => spec?.type === 'LoadBalancer')
  return {
    name: 'service-controller',
    watches: [
      watch(servicesRef, (service: Service) => [keyOf(service)]),
      watch(configmaps, (configMap) => (keyOf(configMap) === planKey ? [planKey] : [])),
      watchNodes(() => balanced().map(keyOf)),
    ],
    async reconcile(key, writer) {
      const leftPlan = key === planKey && informers.of(configmaps).get(key)
      if (leftPlan) await writer.delete(configmaps, leftPlan)
      const service = services.get(key)
      if (service === undefined) return undefined
      const { type, loadBalancerClass = '' } = service.spec ?? {}
      if (type === 'LoadBalancer' && loadBalancerClass === othersClass) {
        // It finds the addresses that services had of its pools, and leaves them.
        const addresses = service.status?.loadBalancer?.ingress?.flatMap(({ ip }) => ip ?? []) ?? []
        if (isAddressed(service)) await tellService(service, { addresses }, writer, clock.nowMs())
      } else if (mayHaveNodes(service) || isAddressed(service)) {
        await tellService(service, outcomeAtNodes(service, informers.of(nodesRef).list()), writer, clock.nowMs())
      }
      return undefined
    },
  }
}
