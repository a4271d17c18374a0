/** Published ports become hostPorts. Anything unclear about a host address is an error, so that no port opens by accident. */
import { isIP } from 'node:net'
import type { ContainerPort } from '../../../../../api/schema/generated/types/core-v1.ts'
import { ComposeError } from '../file/findings.ts'
import type { Setting } from './setting.ts'

const maxRange = 1024

interface WrittenPort {
  address?: string
  published?: string
  target: string
  protocol?: string
}

export function isLoopback(address: string | undefined): boolean {
  return address === '::1' || (address?.startsWith('127.') ?? false)
}

export function portsOf(service: Setting, isHostNetwork: boolean): ContainerPort[] {
  // Other services reach every port anyway.
  service.get('expose').skip()
  const ports = service
    .get('ports')
    .items()
    .flatMap((item) => convertPort(item, isHostNetwork) ?? [])
  return [...new Map(ports.map((port) => [JSON.stringify(port), port])).values()]
}

function convertPort(item: Setting, isHostNetwork: boolean): ContainerPort[] | undefined {
  const written = item.tree instanceof Map ? longPort(item) : shortPort(item)
  const address = written.address?.replace(/^\[|\]$/g, '')
  if (address === '') item.fail('the host address is empty; set its variable, or write 0.0.0.0 for all addresses')
  if (address && !isIP(address)) item.fail(`expected a host address such as 127.0.0.1, not "${address}"`)
  const protocol = (written.protocol ?? 'tcp').toUpperCase()
  if (!['TCP', 'UDP', 'SCTP'].includes(protocol)) item.fail('the protocol must be tcp, udp or sctp')
  const targets = portRange(written.target, item)
  const hostIP = address === '0.0.0.0' ? undefined : address
  if (isHostNetwork && hostIP) item.fail(`network_mode: host cannot limit a port to ${hostIP}; remove one of the two`)
  if (isHostNetwork) return item.note('has no effect with network_mode: host')
  if (hostIP?.includes(':')) return item.unsupported('ports are published only on IPv4 addresses')
  if (!written.published || written.published === '0')
    return item.note('not published, because Skein does not pick a random host port; write HOST:CONTAINER')
  const published = portRange(written.published, item)
  if (published.length !== targets.length) {
    if (targets.length > 1) item.fail('the host range and the container range must have the same length')
    item.note(`published on ${published[0]}, the first port of the range`)
  }
  return targets.map((containerPort, index) => ({ containerPort, hostPort: published[index], hostIP, protocol }))
}

function shortPort(item: Setting): WrittenPort {
  const [mapping, ...protocol] = item.required().split('/')
  const parts = mapping!.split(':')
  const [target, published] = [parts.pop()!, parts.pop()]
  return {
    target,
    published,
    address: parts.length > 0 ? parts.join(':') : undefined,
    protocol: protocol.join('/') || undefined,
  }
}

function longPort(item: Setting): WrittenPort {
  if (!item.get('target').isSet) item.fail('expected "HOST:CONTAINER" without spaces, or the key target')
  for (const key of ['name', 'mode', 'app_protocol']) item.get(key).skip()
  const address = item.get('host_ip')
  const port = {
    address: address.tree === undefined ? undefined : (address.text() ?? ''),
    published: item.get('published').text(),
    target: item.get('target').required(),
    protocol: item.get('protocol').text(),
  }
  for (const [unknown, message] of item.unread()) unknown.fail(message)
  return port
}

function portRange(text: string, item: Setting): number[] {
  const match = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text)
  const [first, last] = [Number(match?.[1]), Number(match?.[2] ?? match?.[1])]
  if (!(first >= 1 && first <= last && last <= 65535)) item.fail(`expected a port from 1 to 65535, not "${text}"`)
  if (last - first >= maxRange) item.fail(`a range can have ${maxRange} ports; use network_mode: host for more`)
  return Array.from({ length: last - first + 1 }, (_, index) => first + index)
}

export function assertNoPortConflict(ports: (ContainerPort & { service: string })[]): void {
  for (const [port, users] of Map.groupBy(ports, ({ hostPort, protocol }) => `${hostPort}/${protocol}`)) {
    const addresses = new Set(users.map(({ hostIP }) => hostIP))
    if (users.length === 1 || (addresses.size === users.length && !addresses.has(undefined))) continue
    const list = users.map(({ service, hostIP }) => `by ${service} on ${hostIP ?? 'all addresses'}`).join(' and ')
    throw new ComposeError(
      'ports',
      `${port} is published ${list}; remove one, or write "ports: !override" in an override file`,
    )
  }
}
