import { isIP } from 'node:net'
import type { ContainerPort, PodSpec, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { NetworkPolicy, NetworkPolicyPeer } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { aliasesAnnotation, maxAliases } from '../../../../network/dns/aliases.ts'
import { serviceLabel } from '../model/plan.ts'
import { definitionOf, identityOf, metadataOf, type ServiceContext } from './context.ts'
import { hostNameOf } from './host-name.ts'
import { prefixOf } from './names.ts'
import { networkLabel, peersOf } from './network-labels.ts'
import { networkModeOf } from './network-mode.ts'
import { isLoopback, portsOf } from './ports.ts'

interface Network {
  /** Its name in Docker. */
  name: string
  isShared: boolean
  /** The label of its pods. */
  label: string
  isInternal: boolean
  peers: NetworkPolicyPeer[]
  aliases: string[]
}

export interface Networking {
  objects: (Service | NetworkPolicy)[]
  labels: Record<string, string>
  ports: ContainerPort[]
  pod: Partial<PodSpec>
}

/** `names` are the service's name in the file, and the names that `links` give it. */
export function networkingOf(context: ServiceContext, names: string[]): Networking {
  const { service, name } = context
  const mode = networkModeOf(context)
  const isBridge = mode === 'bridge'
  if (!isBridge) service.get('networks').unsupported('cannot be combined with network_mode')
  const networks = isBridge ? networksOf(context) : []
  const ports = portsOf(service, mode === 'host')
  const written = [...names, service.get('container_name').text(), service.get('hostname').text()]
  const aliases = new Set(
    [...written, ...networks.flatMap((network) => network.aliases)].map((alias) => alias?.toLowerCase() ?? name),
  )
  aliases.delete(name)
  if (aliases.size > maxAliases) service.fail(`a service can have at most ${maxAliases} aliases`)
  addMembers(context, names[0]!, networks)
  const headless: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      ...metadataOf(context),
      ...(aliases.size > 0 && { annotations: { [aliasesAnnotation]: [...aliases].join(',') } }),
    },
    // The name resolves to the pod itself, so every port works. Docker also resolves unhealthy containers.
    spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector: { [serviceLabel]: name } },
  }
  return {
    objects: mode === 'host' ? [headless] : [headless, policyOf(context, networks, ports)],
    labels: Object.fromEntries(networks.map(({ label }) => [label, 'true'])),
    ports,
    pod: {
      ...hostNameOf(context, mode === 'host'),
      ...resolverOf(context),
      ...(mode === 'host' && { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }),
    },
  }
}

/** Records the names that Docker gives the service in each of its networks. */
function addMembers({ plan, project, service, name }: ServiceContext, key: string, networks: Network[]): void {
  const container = service.get('container_name').text() ?? `${prefixOf(project)}-${key}-1`
  const common = [key, container, service.get('hostname').text() ?? key]
  for (const { name: network, isShared, aliases } of networks) {
    const names = [...new Set([...common, ...aliases].map((one) => one.toLowerCase()))]
    plan.networkMembers = [...(plan.networkMembers ?? []), { service: name, network, isShared, names }]
  }
}

function networksOf({ service, root, project }: ServiceContext): Network[] {
  const listed = service.get('networks').entries()
  if (listed.length === 0) listed.push(['default', service.get('networks').get('default')])
  return listed.map(([key, attachment]) => {
    const definition = definitionOf(root, 'networks', key, attachment)
    const { name, isExternal } = identityOf(definition, key)
    const isShared = isExternal || definition.get('name').isSet
    // Docker names a project's own networks PROJECT_NETWORK. Here they stay private until that project names them.
    if (isExternal && name.includes('_'))
      definition.get('external').note(`if another project creates this network, give it "name: ${name}" there`)
    if (!['bridge', 'overlay', undefined].includes(definition.get('driver').text()))
      definition.get('driver').unsupported('pods use the pod network; for a LAN address, use a LoadBalancer Service')
    for (const option of ['ipam', 'driver_opts', 'enable_ipv6', 'attachable'])
      definition.get(option).note('has no effect: pods get their addresses from the pod network')
    return {
      name: (isShared ? name : `${prefixOf(project)}_${key}`).toLowerCase(),
      isShared,
      label: networkLabel(name, isShared),
      isInternal: definition.get('internal').flag() ?? false,
      peers: peersOf(name, isShared),
      aliases: attachment.get('aliases').texts(),
    }
  })
}

/** Without a policy, every pod of the cluster could reach ports that are unpublished or bound to 127.0.0.1. */
function policyOf(context: ServiceContext, networks: Network[], published: ContainerPort[]): NetworkPolicy {
  const isInternal = networks.every((network) => network.isInternal)
  const ports = published
    .filter(({ hostIP }) => !isLoopback(hostIP))
    .map(({ containerPort, protocol }) => ({ port: containerPort, protocol }))
  if (isInternal && ports.length > 0)
    context.service.get('ports').note('other machines cannot connect, because the service has only internal networks')
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metadataOf(context),
    spec: {
      podSelector: { matchLabels: { [serviceLabel]: context.name } },
      policyTypes: isInternal ? ['Ingress', 'Egress'] : ['Ingress'],
      ingress: [
        ...networks.map(({ peers }) => ({ from: peers })),
        ...(ports.length > 0 && !isInternal ? [{ ports }] : []),
      ],
      egress: isInternal ? networks.map(({ peers }) => ({ to: peers })) : undefined,
    },
  }
}

function resolverOf({ service, node }: ServiceContext): Partial<PodSpec> {
  const hostAliases = service
    .get('extra_hosts')
    .items()
    .flatMap((item) => {
      const text = item.required()
      const separator = text.search(/[=:]/)
      const address = text.slice(separator + 1).replace(/^\[|\]$/g, '')
      const ip = address === 'host-gateway' ? node.address : address
      if (ip === undefined)
        return item.unsupported('host-gateway needs a running node, whose address it stands for') ?? []
      if (separator < 1 || !isIP(ip)) item.fail('expected NAME=ADDRESS')
      return [{ ip, hostnames: [text.slice(0, separator).toLowerCase()] }]
    })
  const searches = service.get('dns_search').texts()
  const options = service
    .get('dns_opt')
    .texts()
    .map((text) => ({ name: text.split(':')[0], value: text.split(':')[1] }))
  return { hostAliases, dnsConfig: searches.length + options.length > 0 ? { searches, options } : undefined }
}
