import { expect, test } from 'bun:test'
import { UnknownPurposeError } from '../../mesh/tunnel/refusal.ts'
import { failureOf } from '../../test/lab/failure.ts'
import { missesEarlierMember } from './election.ts'
import { linkedMembers, PeerCall, PeerStream, type Peers } from './peer-rpc.ts'
import { linkedPeers } from './test/peers.ts'

const greeting = new PeerCall<{ from: string }, string>('greeting', 60_000)
const words = new PeerStream<string, string>({
  purpose: 'words',
  maxLineBytes: 10,
  encodeRequest: (topic) => ({ topic }),
  decodeRequest: ({ topic = '' }) => topic,
  encodeItem: (word) => word,
  decodeItem: (line) => line,
})
const never = new AbortController().signal

async function threeNodes() {
  const { network, all } = linkedPeers(3, 0)
  while (all.some((peers) => linkedMembers(peers).length < 3)) await Bun.sleep(1)
  return { network, nodes: all as [Peers, Peers, Peers] }
}

test('askAll returns the response or error of each linked member, in order', async () => {
  const [s1, s2] = (await threeNodes()).nodes
  greeting.serve(s1.tunnels, async ({ from }, peer) => `${from} ${peer}`)
  expect(await greeting.askAll(s2, { from: 'hello' }, async () => 'local')).toMatchObject([
    { peer: { name: 's1' }, response: 'hello s2' },
    { peer: { name: 's2' }, response: 'local' },
    { peer: { name: 's3' }, error: expect.any(UnknownPurposeError) },
  ])
  expect((await greeting.askAll(s2, { from: '' })).map(({ peer }) => peer.name)).toEqual(['s1', 's3'])
})

test('a node notices that an earlier member is not linked', async () => {
  const { network, nodes } = await threeNodes()
  const s2 = nodes[1]
  expect(missesEarlierMember(s2)).toBe(false)
  network.cut('s1')
  while (linkedMembers(s2).length === 3) await Bun.sleep(1)
  expect(missesEarlierMember(s2)).toBe(true)
})

test('a stream yields lines however they were split, and refuses one that is too long', async () => {
  const [s1, s2] = (await threeNodes()).nodes
  s1.tunnels.accept('words', (tunnel, { metadata }) => {
    for (const byte of Buffer.from(`${metadata?.topic}\n\ngrün\n`)) tunnel.write(Uint8Array.of(byte))
    tunnel.end(null)
  })
  const read = (topic: string) => Array.fromAsync(words.ask(s2.tunnels, 's1', topic, never))
  expect(await read('colours')).toEqual(['colours', '', 'grün'])
  expect(await failureOf(read('a very long line'))).toMatchObject({ message: expect.stringContaining('10 bytes') })
})

test('aborting a stream ends it quietly for the caller, and aborts it on the server', async () => {
  const [s1, s2] = (await threeNodes()).nodes
  const serverAborted = Promise.withResolvers<unknown>()
  words.serve(s1.tunnels, async function* (topic, signal) {
    signal.addEventListener('abort', serverAborted.resolve)
    yield [topic]
    await serverAborted.promise
  })
  const caller = new AbortController()
  const stream = words.ask(s2.tunnels, 's1', 'first', caller.signal)
  expect((await stream.next()).value).toBe('first')
  const next = stream.next()
  caller.abort()
  expect((await next).done).toBe(true)
  await serverAborted.promise
})
