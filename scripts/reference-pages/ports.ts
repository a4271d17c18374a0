import { nodesIn } from '../../test/checks/syntax.ts'
import { table } from './markdown.ts'
import { type PortEntry, portCatalogue } from './port-catalogue.ts'
import { filesMatching, nameOf, textOf } from './product-source.ts'

const conditions: Record<PortEntry['when'], string> = {
  always: '',
  vxlan: 'another node is reached over a routed private network',
  public: 'the node has a public address',
  ingress: 'an Ingress or Gateway exists',
  dashboard: 'after `skein dashboard`',
  login: 'after `skein login`, while it is in use',
  storage: 'with `--storage-network`',
  shares: 'on the primary of a shared volume',
  mirrors: 'on the standby of a mirror',
  guards: 'in a site with a protected namespace and several servers',
  bgp: 'with a BGP peer',
  autonomy: 'with an autonomous namespace',
  publishing: 'with `--allow-publish`',
  mdns: 'after `skein dns add local`',
  services: 'a Service uses the port',
  rendezvous: '',
  router: '',
}

export function portsPage(): string[] {
  const head = ['Protocol', 'Port', 'Address', 'Clients', 'Purpose']
  const rowsWhen = (when: PortEntry['when']) => portCatalogue.filter((entry) => entry.when === when).map(row)
  const optional = portCatalogue.filter(({ when }) => conditions[when] !== '')
  return [
    '# Network ports',
    'Use this page to write [firewall rules](../tasks/nat-traversal.md#open-the-firewall). A node behind NAT needs no inbound port from the internet and no port forwarding.\n' +
      'The address *all* means every address of the host. The address *overlay* means the InternalIP of the Node, which is in the range of\n' +
      '`--node-cidr` and is meant for traffic inside the cluster. Skein has no etcd, so ports 2379 and 2380 are not used.',
    '## Ports on every node',
    table(head, rowsWhen('always')),
    'Each node answers at the cluster IPs of the API and the DNS itself. The kernel redirects those packets to ports 28443 and 28453, so other\n' +
      'programs on the host can use ports 443 and 53. If port 28443, 28450 or 28453 is in use, the node chooses another port.',
    '## Ports that depend on the configuration',
    table(
      [...head, 'Open when'],
      optional.map((entry) => [...row(entry), conditions[entry.when]]),
    ),
    '## Ports of a rendezvous server',
    'A rendezvous server is a host with a public address that runs `skein rendezvous`. Nodes behind NAT find each other through it.',
    table(head, rowsWhen('rendezvous')),
    "## Ports of the site's router",
    'A node sends its requests for [port mapping](../tasks/nat-traversal.md#port-mapping-pcp-nat-pmp-and-upnp) to these ports.',
    table(head, rowsWhen('router')),
  ]
}

function row({ protocols, ports, label, address, clients, purpose }: PortEntry): string[] {
  const numbers = ports.length > 2 ? `${ports[0]} to ${ports.at(-1)}` : ports.join(', ')
  return [protocols.join(', '), label ?? numbers, address === 'loopback' ? '127.0.0.1' : address, clients, purpose]
}

/** Port numbers from 1024 in constants and fields whose name ends in `port` or `ports`, and in default addresses. */
function portsInSource(): Map<number, string> {
  const found = new Map<number, string>()
  for (const { file, nodes } of filesMatching(/ports?\b.{0,40}\d{2}_?\d{2}|\.[01]:\d{4}'/i)) {
    if (file.startsWith('api/')) continue
    for (const node of nodes) {
      const address = /^(?:0\.0\.0\.0|127\.0\.0\.1):(\d+)$/.exec(textOf(node) ?? '')
      if (address) found.set(Number(address[1]), file)
      const name = nameOf(node.type === 'VariableDeclarator' ? node.id : node.type === 'ObjectProperty' && node.key)
      if (!/(^port|Port)s?$/.test(name) || /^(max|first|last)/.test(name)) continue
      for (const { type, value } of nodesIn(node.init ?? node.value)) {
        if (type === 'NumericLiteral' && Number(value) >= 1024 && Number(value) < 65_535) found.set(Number(value), file)
      }
    }
  }
  return found
}

export function portProblems(): string[] {
  const used = portsInSource()
  const catalogue = 'scripts/reference-pages/port-catalogue.ts'
  const missing = [...used].filter(([port]) => !portCatalogue.some(({ ports }) => ports.includes(port)))
  // Four ports are computed from the mesh port, and the WebSocket relay's from the rendezvous' port.
  const followsMeshPort = (port: number) => port > 6444 && port <= 6448
  const unused = portCatalogue.filter(
    ({ ports: [port = 0], when }) =>
      port >= 1024 && !followsMeshPort(port) && !used.has(port) && !(when === 'rendezvous' && used.has(port - 1)),
  )
  return [
    ...missing.map(([port, file]) => `${file} uses port ${port}: add it to ${catalogue}, then run scripts/reference`),
    ...unused.map(
      ({ ports }) =>
        `the source does not use port ${ports[0]}: remove it from ${catalogue}, then run scripts/reference`,
    ),
  ]
}
