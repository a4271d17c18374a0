import { expect, test } from 'bun:test'
import { readSource } from './source-files.ts'
import { productFiles } from './syntax.ts'

const ownClient = [
  /(?:await|return|[=(?:,>]|void) ?(?:globalThis\.|Bun\.)?fetch\(|^\s*fetch\((?!.*\).* \{$)/m,
  /new WebSocket\(|Bun\.(?:connect|S3Client|s3)\b|\bgetCACertificates\b|env\.(?:https?|no|all)_proxy/i,
  /import (?:\{[^}]*\b(?:connect|createConnection|get|request)\b[^}]*\}|(?:\* as )?\w+) from 'node:(?:net|tls|https?|http2)'/,
]
const hasOwnClient = (text: string): boolean => ownClient.some((pattern) => pattern.test(text))

/** Files and folders whose connections do not leave the cluster, by what they connect to. */
const exceptions: Record<string, string[]> = {
  'the implementation': ['mesh/outbound/'],
  'the dashboard, from the browser': ['agent/feature/operations/dashboard/browser/'],
  'a socket or handler on this host': [
    'agent/cli/login/tunnel-client.ts',
    'agent/feature/network/bgp/speaker/control-socket.ts',
    'agent/feature/network/ingress/haproxy/servers.ts',
    'agent/feature/sites/edge/peer/api-tunnels.ts',
    'agent/framework/admin-socket/client.ts',
    'agent/framework/status.ts',
    'agent/network/services/health-checks.ts',
    'agent/worker/runtime/shim-client.ts',
    'agent/worker/runtime/socket-session.ts',
    'api/server/tls/terminator.ts',
    'mesh/mirror/service/client.ts',
    'mesh/udx/network-events.ts',
  ],
  'pods and Services': [
    'agent/feature/network/connect/server/streams.ts',
    'agent/feature/network/load-balancer/responder/ipv6-relay.ts',
    'agent/feature/network/publish/tunnel-',
    'agent/worker/probe/',
    'agent/worker/stream/',
  ],
  'TLS on a stream that is already open': [
    'agent/cli/login/upstream.ts',
    'agent/cli/remote/connection.ts',
    'agent/cli/remote/endpoint.ts',
    'api/server/proxy/connection.ts',
    'api/webhook/connection.ts',
  ],
  'another node, over the storage network': ['agent/feature/data/volumes/storage-network/'],
  'a test of the direct path, which a proxy would falsify': ['mesh/swarm/netcheck/active-probe.ts'],
  'nothing: it imports node:http to set the header limit of servers': ['api/server/tls/request-head.ts'],
  "the host's resolvers, by address": ['agent/network/dns/upstream.ts'],
}

test('every connection to another host uses mesh/outbound', () => {
  const found = productFiles().filter((file) => hasOwnClient(readSource(file)))
  const allowed = Object.values(exceptions).flat()
  expect(found.filter((file) => !allowed.some((start) => file.startsWith(start)))).toEqual([])
  expect(allowed.filter((start) => !found.some((file) => file.startsWith(start)))).toEqual([])
}, 120_000)

test.each([
  ['const response = await fetch(url)', true],
  ['  fetch(url, {', true],
  ["import { isIP, connect as open } from 'node:net'", true],
  ["import https from 'node:https'", true],
  ['process.env.HTTPS_PROXY', true],
  ['  fetch(request) {', false],
  ['await this.#fetch(url)', false],
  ["import { isIP } from 'node:net'", false],
])('%s is a client of its own: %p', (text, expected) => {
  expect(hasOwnClient(text)).toBe(expected)
})
