/** The nft rules that lead this node's NFS client to each file server, and keep all other clients out. Pure. */
import { sharePorts } from '../decision/sharing.ts'

export interface Route {
  port: number
  /** The overlay address of the volume's primary. Undefined if its Node is unknown. */
  server: string | undefined
}

export interface Routing {
  /** This node's overlay address, at which it mounts all shared volumes. */
  own: string
  /** The overlay addresses of the nodes that enforce these rules. */
  nodes: string[]
  routes: Route[]
}

export const tableOf = (address: string): string => `table ${address.includes(':') ? 'ip6' : 'ip'} skein-shares`

export const removalScript = (table: string): string => `${table}\ndelete ${table}\n`

/**
 * - `input`: only root on a node reaches a server.
 * - `forward`: a pod's or a NodePort's packets would get this node's address, so they are dropped before they leave.
 * - `output`: a pod's inline `nfs` volume always connects to port 2049, which a Service could translate to a server's port.
 * - These two chains cover the ports of future servers too, because the rules stay as they are while the agent is down.
 * - Only the first translation of a connection counts, so no Service or hostPort can take a server's place.
 */
export function rulesScript({ own, nodes, routes }: Routing): string {
  const table = tableOf(own)
  if (routes.length === 0) return removalScript(table)
  const ip = own.includes(':') ? 'ip6' : 'ip'
  const ports = `{ ${routes.map(({ port }) => port).join(', ')} }`
  const range = sharePorts.join('-')
  const all = `{ ${[...new Set([own, ...nodes, ...routes.flatMap(({ server }) => server ?? [])])].join(', ')} }`
  const chain = (type: 'filter' | 'nat', hook: string, covered: string, ...rules: string[]): string => `
  chain ${type}-${hook} {
    type ${type} hook ${hook} priority ${type === 'nat' ? -105 : -1}
    meta l4proto != tcp accept
    tcp dport != ${covered} accept
    ${[...(type === 'filter' ? ['ct direction reply accept'] : []), ...rules].join('\n    ')}
  }`
  const chains = [
    chain(
      'filter',
      'input',
      ports,
      `iifname != "veth*" ${ip} saddr ${all} tcp sport < 1024 accept`,
      `${ip} daddr ${own} drop`,
    ),
    chain('filter', 'forward', range, `${ip} daddr ${all} drop`),
    chain(
      'filter',
      'output',
      range,
      `meta l4proto tcp ct original ${ip} daddr ${own} ct original proto-dst ${ports} accept`,
      `${ip} daddr ${all} tcp dport ${ports} drop`,
      // Other connections cannot be a tenant's mount, and may be meant for a hostNetwork pod.
      `${ip} daddr ${all} tcp sport < 1024 ct status dnat drop`,
    ),
    chain('nat', 'prerouting', ports, `${ip} daddr ${own} dnat to ${own}`),
    chain(
      'nat',
      'output',
      ports,
      ...routes.map(({ port, server }) => `${ip} daddr ${own} tcp dport ${port} dnat to ${server ?? own}`),
    ),
  ]
  return `${removalScript(table)}${table} {${chains.join('')}\n}\n`
}
