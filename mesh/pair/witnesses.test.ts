import { afterEach, expect, mock, spyOn, test } from 'bun:test'
import { setImmediate } from 'node:timers/promises'
import type { Claim } from './arbiter.ts'
import { WitnessClient } from './witness-client.ts'
import { signerOf } from './witness-protocol.ts'
import { Witnesses } from './witnesses.ts'

afterEach(() => void mock.restore())

const [seed, partner] = ['a'.repeat(64), 'b'.repeat(64)]
const [self, witness] = [signerOf(seed).key, `${'c'.repeat(64)}@127.0.0.1:1`]

function scene(cluster = 'first') {
  const witnesses = new Witnesses(seed, cluster)
  return {
    witnesses,
    arbiter: witnesses.of(witness, 'main', [self, partner])!,
    request: spyOn(WitnessClient.prototype, 'request'),
  }
}

test('an arbiter belongs to one cluster, one log and two nodes, and few are kept', () => {
  const { witnesses, arbiter } = scene()
  expect(scene('restored').arbiter.name).not.toBe(arbiter.name)
  for (const nodes of [[self], [self, 'short'], [self, self], [partner, partner]])
    expect(witnesses.of(witness, 'main', nodes)).toBeUndefined()
  expect(witnesses.named(`witness/${witness}/short/${self}/${partner}`)).toBeUndefined()
  for (let log = 1; log <= 8; log++) {
    witnesses.of(witness, `${log}`, [self, partner])
    expect(witnesses.of(witness, 'main', [partner, self]) === arbiter).toBe(log < 8)
  }
})

test.each([
  [7, true, true],
  [7, false, false],
  [8, true, false],
])('a claim of 7, answered by a grant of %d to the sender (%p): %p', async (pairing, isToSender, isGranted) => {
  const { arbiter, request } = scene()
  request.mockResolvedValue({ pairing, isToSender } as never)
  for (const _ of [1, 2]) expect(await arbiter.claim({ pairing: { id: 7 } } as Claim)).toBe(isGranted)
  expect(request).toHaveBeenCalledTimes(isGranted ? 2 : 1)
})

test('silence counts from the first unanswered poll, and is forgotten when nobody polls', async () => {
  const { witnesses, arbiter, request } = scene()
  const now = spyOn(performance, 'now')
  witnesses.of(witness, 'other', [self, partner])
  const at = (seconds: number) => {
    now.mockReturnValue(1e6 + seconds * 1000)
    return setImmediate([witnesses.problemOf(witness) ?? '', arbiter.silentForMs, request.mock.calls.length].join())
  }
  request.mockImplementation(() => Promise.reject(new Error('silent')))
  expect([await at(0), await at(29), await at(30), await at(90)]).toEqual([
    ',1,1',
    'silent,29000,1',
    'silent,30000,2',
    ',1,3',
  ])
  expect(witnesses.problemOf('another')).toBeUndefined()
  request.mockResolvedValueOnce({ pairing: 0 } as never)
  expect([await at(120), await at(121)]).toEqual(['silent,30000,4', ',0,4'])
  await setImmediate(witnesses.of(witness, 'other', [self, partner])!.silentForMs)
  expect(witnesses.problemOf(witness)).toBe('silent')
})
