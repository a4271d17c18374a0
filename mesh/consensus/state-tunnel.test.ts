import { expect, test } from 'bun:test'
import { messageOf } from '../../test/lab/failure.ts'
import { MemoryLinkNetwork } from '../link/test/memory-links.ts'
import { silentLogger } from '../logger/logger.ts'
import { openTunnels } from '../tunnel/open-tunnels.ts'
import { metadataOf, openAtFirst } from './operations-tunnel.ts'
import { fetchState, serveState } from './state-tunnel.ts'

const identity = { cluster: 'k', generation: 1 }

const textOf = async (chunks: AsyncIterable<Uint8Array>) => Buffer.concat(await Array.fromAsync(chunks)).toString()

function connect(image: () => AsyncIterable<Uint8Array>) {
  const network = new MemoryLinkNetwork()
  const [client, server] = [network.join('client'), network.join('server')]
  const tunnels = openTunnels(client, silentLogger)
  const log = { floor: 10, featureLevel: 11 }
  serveState(openTunnels(server, silentLogger), identity, () => log, image)
  for (const links of [client, server])
    links.setPeers(new Map(['client', 'server'].map((key) => [key, { udp: [], webSocket: [] }])))
  network.settle()
  return { client, tunnels }
}

test('a request without a feature level gets no image', async () => {
  const { client, tunnels } = connect(async function* () {
    yield Buffer.from('image')
  })
  const requestWithoutLevel = async (has: string): Promise<string> => {
    const metadata = { ...metadataOf(identity), has }
    const { stream } = await openAtFirst(['server'], tunnels, { purpose: 'state', metadata })
    stream.end(undefined)
    return textOf(stream as AsyncIterable<Uint8Array>)
  }
  expect(await messageOf(requestWithoutLevel('9'))).toContain('needs feature level 11: upgrade this node')
  // This node needs only blocks, and stops when it reads them.
  expect(await requestWithoutLevel('10')).toBe('')
  expect(await fetchState(client, tunnels, identity, null, 9, textOf)).toBe('image')
})

test('the peer releases an image whose import fails', async () => {
  const released = Promise.withResolvers<void>()
  const { client, tunnels } = connect(async function* () {
    try {
      for (;;) yield new Uint8Array(65_536)
    } finally {
      released.resolve()
    }
  })
  const fail = () => Promise.reject(new Error('the disk is full'))
  expect(await messageOf(fetchState(client, tunnels, identity, null, 9, fail))).toBe('the disk is full')
  await released.promise
})
