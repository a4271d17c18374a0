import { afterAll, expect, test } from 'bun:test'
import HyperDHT from 'hyperdht'
import Holepuncher from 'hyperdht/lib/holepuncher.js'
import Persistent from 'hyperdht/lib/persistent.js'
import { testMembers } from '../../../test/lab/members.ts'
import { Announcer } from '../dht/announcer.ts'
import { DhtNode } from '../dht-node.ts'
import { commands, firewall, fromClient, NoiseWrap, Plugin } from './hyperdht.ts'

const options = { host: '127.0.0.1', port: [0, 0] as [number, number], bootstrap: [] }
const node = new HyperDHT(options)
await node.fullyBootstrapped()
const server = await node.createServer({}, () => {}).listen(HyperDHT.keyPair())
const puncher: { destroy(): void } = Reflect.construct(Holepuncher, [node, null, true])
afterAll(() => {
  puncher.destroy()
  return node.destroy({ force: true })
})

const sourceOf = (file: string) => Bun.file(Bun.resolveSync(`hyperdht/${file}`, import.meta.dir)).text()

testMembers('HyperDHT', () => node, {
  _requestAnnounce: ['function', 'writes a record at one node'],
  _requestUnannounce: ['function', 'removes a record at one node'],
  _randomPunchLimit: ['number', 'limits parallel punches of NATs with random ports'],
  _randomPunchInterval: ['number', 'is the pause between those punches'],
  rawStreams: ['object', 'lists the UDX streams'],
  listening: ['object', 'lists the servers'],
  createRawStream: ['function', 'creates a stream for the relay'],
  register: ['function', 'adds a plugin'],
})

testMembers('Server', () => server, {
  '_announcer.record': ['object', "is the server's encoded record"],
  createHandshake: ['function', 'comes from the option of that name'],
  target: ['object', 'is the hash by which the server is found'],
})

testMembers('Holepuncher', () => puncher, {
  _randomProbes: ['function', 'probes random ports'],
  _autoDestroy: ['function', 'ends a punch that has not connected'],
  '_sleeper.pause': ['function', 'waits until a time has passed or the punch has ended'],
  'socket.trySend': ['function', 'sends a probe'],
  punching: ['boolean', 'says whether to continue probing'],
  isInitiator: ['boolean', 'says whether this node dials'],
  remoteFirewall: ['number', "is the kind of the peer's NAT"],
  'nat.firewall': ['number', "is the kind of this node's NAT"],
  onabort: ['function', 'closes the connection with HOLEPUNCH_ABORTED'],
  destroy: ['function', 'ends the punch and calls onabort'],
})

testMembers('hyperdht/lib', () => ({ Persistent, NoiseWrap, Plugin }), {
  'Persistent.signAnnounce': ['function', 'signs a record'],
  'Persistent.signUnannounce': ['function', 'signs the removal of a record'],
  'NoiseWrap.prototype.send': ['function', 'encrypts a handshake'],
  'NoiseWrap.prototype.recv': ['function', 'decrypts a handshake'],
  'NoiseWrap.prototype.final': ['function', 'returns the keys of a finished handshake'],
  'Plugin.prototype.request': ['function', "sends a plugin's request"],
})

test('_requestAnnounce and _requestUnannounce take their arguments in the order in which Skein passes them', async () => {
  const source = await sourceOf('index.js')
  expect(source.match(/async _requestAnnounce\(.*/)?.[0]).toContain(
    '(keyPair, dht, target, token, from, relayAddresses, sign, bump',
  )
  expect(source.match(/async _requestUnannounce\(.*/)?.[0]).toContain('(keyPair, dht, target, token, from, sign')
})

test('COMMANDS, FIREWALL and FROM_CLIENT have the values that Skein has copied', async () => {
  const { COMMANDS, FIREWALL } = require('hyperdht/lib/constants.js')
  const { peerHandshake, findPeer, mutablePut, immutablePut } = commands
  expect(COMMANDS).toMatchObject({
    PEER_HANDSHAKE: peerHandshake,
    FIND_PEER: findPeer,
    MUTABLE_PUT: mutablePut,
    IMMUTABLE_PUT: immutablePut,
  })
  expect(FIREWALL).toMatchObject({ UNKNOWN: firewall.unknown, OPEN: firewall.open, RANDOM: firewall.random })
  expect((await sourceOf('lib/router.js')).match(/FROM_CLIENT = (\d+)/)?.[1]).toBe(`${fromClient}`)
})

test("Server uses only those members of _announcer that Skein's Announcer has, and can close with it", async () => {
  const own = new DhtNode(options)
  const announcer = new Announcer(own, { keyPair: HyperDHT.keyPair() })
  const used = [...(await sourceOf('lib/server.js')).matchAll(/_announcer\.(\w+)/g)].map((match) => match[1]!)
  // Skein never suspends a server.
  expect(new Set(used.filter((name) => !(name in announcer)))).toEqual(new Set(['suspend', 'resume']))
  const replaced = own.createServer({}, () => {})
  await announcer.listen(replaced)
  expect(announcer.record).toBeInstanceOf(Buffer)
  await replaced.close()
  await own.destroy({ force: true })
})

test('NoiseWrap carries addresses6, in which Skein sends its candidates', () => {
  const responder = HyperDHT.keyPair()
  const addresses6 = [{ host: '2001:db8:0:0:0:0:0:1', port: 1 }]
  const message = new NoiseWrap(HyperDHT.keyPair(), responder.publicKey).send({
    error: 0,
    firewall: 0,
    udx: null,
    secretStream: {},
    addresses6,
  })
  expect(new NoiseWrap(responder).recv(message).addresses6).toMatchObject(addresses6)
})
