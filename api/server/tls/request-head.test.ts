import { expect, test } from 'bun:test'
import { parseUpgradeHead } from './request-head.ts'

const pod = '/api/v1/namespaces/a/pods/p'
const upgrade = (protocol: string) => `Connection: Upgrade\r\nUpgrade: ${protocol}`

// Of all others a server of HTTP takes the connection.
test.each([
  [`GET ${pod}/exec`, upgrade('SPDY/3.1'), true],
  [`POST ${pod}/portforward`, upgrade('SPDY/3.1'), true],
  [`GET ${pod}/exec`, upgrade('websocket'), false],
  [`GET ${pod}%2fexec`, upgrade('websocket'), false],
  [`GET ${pod}/proxy/x`, upgrade('websocket'), true],
  [`GET ${pod}/proxy/x`, upgrade('anything'), true],
  [`GET ${pod}/exec`, upgrade('h2c'), false],
  [`GET ${pod}/log`, upgrade('websocket'), false],
  [`GET ${pod}/proxy/x`, 'Upgrade: websocket', false],
  [`GET ${pod}/proxy/x`, 'Connection: Upgrade', false],
  [`POST ${pod}/proxy/x`, `${upgrade('websocket')}\r\nContent-Length: 5`, false],
  [`POST ${pod}/proxy/x`, `${upgrade('websocket')}\r\nTransfer-Encoding: chunked`, false],
  [`GET ${pod}/proxy/x`, `${upgrade('websocket')}\r\nno header`, false],
  ['GET /api/v1/nodes/n/proxy/x', upgrade('websocket'), false],
])('%s with %j leaves HTTP: %p', (first, headers, isLeaving) => {
  const head = `${first} HTTP/1.1\r\nHost: api\r\n${headers}\r\n\r\n`
  const read = parseUpgradeHead(Buffer.from(`${head}more`))
  expect(read).toEqual(isLeaving ? expect.objectContaining({ length: head.length }) : undefined)
  expect(parseUpgradeHead(Buffer.from(head.slice(0, -1)))).toBe('incomplete')
})
