import { afterEach, expect, test } from 'bun:test'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { systemClock } from '../clock/clock.ts'
import { silentLogger } from '../logger/logger.ts'
import { WebSocketTransport } from '../websocket/websocket-transport.ts'
import type { Links } from './links.ts'
import { openLinks } from './open-links.ts'
import { type IsOverlayAddress, underlayOnly } from './underlay-addresses.ts'

const running: Links[] = []
afterEach(async () => {
  await Promise.all(running.splice(0).map((links) => links.close()))
})

test('addresses inside the mesh are left out, in whichever form; names and what is no address stay', () => {
  const isInside = (host: string) => ['10.44.0.2', 'fd00::2'].includes(host)
  const told = {
    udp: ['10.44.0.2:6444', '192.168.1.7:6444', '[fd00::2]:6444', '[fd00::3]:6444', 'shop.example.com:6444', '?'],
    webSocket: ['ws://10.44.0.2:6444/skein', 'wss://10.44.0.2/skein', 'ws://192.168.1.7:6444/skein', 'nothing'],
  }
  expect(underlayOnly(told, isInside)).toEqual({
    udp: ['192.168.1.7:6444', '[fd00::3]:6444', 'shop.example.com:6444', '?'],
    webSocket: ['ws://192.168.1.7:6444/skein', 'nothing'],
  })
})

async function node(isInside?: IsOverlayAddress) {
  const keyPair = NoiseSecretStream.keyPair()
  const listen = { host: '0.0.0.0', port: 0 }
  const transport = new WebSocketTransport({ keyPair, listen, isInside, log: silentLogger })
  const self = keyPair.publicKey.toString('hex')
  const common = { clock: systemClock, random: Math.random, log: silentLogger }
  const links = await openLinks({ self, transports: [transport], isInside, ...common })
  running.push(links)
  const at = (host: string) => ({ udp: [], webSocket: [`ws://${host}:${transport.port}/skein`] })
  return { links, self, at }
}

const nowhere = { udp: [], webSocket: [] }

test('a peer that dials from inside the mesh, as earlier releases do, is refused; outside it is linked', async () => {
  // This machine reaches itself at any address of 127.0.0.0/8, and comes from 127.0.0.1.
  let inside = ['127.0.0.1', '127.0.0.9']
  const isInside = (host: string) => inside.includes(host)
  const [careful, earlier] = [await node(isInside), await node()]
  careful.links.setPeers(new Map([[earlier.self, earlier.at('127.0.0.9')]]))
  const refused = Promise.withResolvers<void>()
  const linked = Promise.withResolvers<void>()
  earlier.links.onChange(() => {
    if (earlier.links.status()[0]?.state === 'connected') linked.resolve()
  })
  const look = setInterval(() => {
    if (earlier.links.status()[0]?.lastError !== undefined) refused.resolve()
  }, 10)
  earlier.links.setPeers(new Map([[careful.self, careful.at('127.0.0.1')]]))
  await refused.promise
  clearInterval(look)
  expect(careful.links.status()[0]).toMatchObject({ state: 'connecting', lastError: undefined })
  inside = []
  careful.links.setPeers(new Map([[earlier.self, nowhere]]))
  await linked.promise
  expect(earlier.links.status()[0]).toMatchObject({ way: 'websocket' })
})
