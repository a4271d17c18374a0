import { expect, test } from 'bun:test'
import { messageOf } from '../../test/lab/failure.ts'
import { MemoryLinkNetwork } from '../link/test/memory-links.ts'
import { compactStorageLevel } from '../log/codec/feature-level.ts'
import { silentLogger } from '../logger/logger.ts'
import { openTunnels } from '../tunnel/open-tunnels.ts'
import { metadataOf, openAtFirst } from './operations-tunnel.ts'
import { openState, serveState } from './state-tunnel.ts'

const identity = { cluster: 'k', generation: 1 }

async function* image(): AsyncIterable<Uint8Array> {
  yield Buffer.from('image')
}

test('a release from before the compact format gets an image only until the switch', async () => {
  const network = new MemoryLinkNetwork()
  const [client, server] = [network.join('client'), network.join('server')]
  const tunnels = openTunnels(client, silentLogger)
  const log = { floor: 10, featureLevel: compactStorageLevel - 1 }
  serveState(openTunnels(server, silentLogger), identity, () => log, image)
  for (const links of [client, server])
    links.setPeers(new Map(['client', 'server'].map((key) => [key, { udp: [], webSocket: [] }])))
  network.settle()
  const requestAsOldRelease = async (has: string): Promise<string> => {
    const metadata = { ...metadataOf(identity), has }
    const { stream } = await openAtFirst(['server'], tunnels, { purpose: 'state', metadata })
    stream.end(undefined)
    return Buffer.concat(await Array.fromAsync(stream as AsyncIterable<Uint8Array>)).toString()
  }
  expect(await requestAsOldRelease('9')).toBe('image')

  log.featureLevel = compactStorageLevel
  expect(await messageOf(requestAsOldRelease('9'))).toContain('needs feature level 8: upgrade this node')
  // This node needs only blocks, and stops when it reads them.
  expect(await requestAsOldRelease('10')).toBe('')
  const chunks = await openState(client, tunnels, identity, null, 9)
  expect(Buffer.concat(await Array.fromAsync(chunks!)).toString()).toBe('image')
})
