import { afterEach, beforeEach, expect, test } from 'bun:test'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { Signal } from '../../../mesh/concurrency/signal.ts'
import { admit, admitFounder, removeMember } from '../../../mesh/identity/admission.ts'
import { Membership } from '../../../mesh/identity/membership.ts'
import { createToken } from '../../../mesh/identity/token-service.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../mesh/store/test/memory.ts'
import { removeInTurn } from './vote-handover.ts'

/** Two nodes' views of one store. */
let views: Membership[]
let voters: string[]
const listeners = new Set<() => void>()
const listening = new Signal()

beforeEach(async () => {
  const store = new MemoryStore({ clock: systemClock })
  const open = (peer: string) => Membership.open({ store, peer, clock: systemClock, log: silentLogger })
  const first = await open('a')
  await first.change('founded', () => admitFounder(first, 'a', 'a', 0))
  const limits = { ttlMs: 60_000, uses: 9 }
  const token = (await createToken(first, '01'.repeat(32), { members: [], rendezvous: [] }, limits, 0)).record.key
  for (const name of 'bcde')
    await first.change('joins', () =>
      admit(first, { key: name, name, token, replace: false }, { nowMs: 0, isAlive: () => true }),
    )
  views = [first, await open('b')]
  voters = [...'abcde']
})
afterEach(() => Promise.all(views.map((view) => view.stop())))

function remove(name: string, membership: Membership, waitMs = 600_000): Promise<string[]> {
  const onCheck = (listener: () => void) => {
    listeners.add(listener)
    listening.notify()
    return () => listeners.delete(listener)
  }
  const handover = { membership, voters: () => voters, onCheck, waitMs }
  return removeInTurn(handover, 'removed', async () => () => removeMember(membership, name))
}

const members = () => views[0]!.members.map(({ name }) => name).sort()

function handOver(): void {
  voters = members()
  for (const listener of listeners) listener()
}

test.each([0, 1])('of two removals that start together, the second waits for the vote (on node %d)', async (other) => {
  const removals = [remove('d', views[0]!), remove('e', views[other]!)]
  while (listeners.size < 2) await listening.next()
  expect(members()).toEqual([...'abce'])
  handOver()
  expect(await removals[0]).toEqual([])
  while (listeners.size < 1) await listening.next()
  expect(members()).toEqual([...'abc'])
  handOver()
  expect([await removals[1], listeners.size]).toEqual([[], 0])
})

test('a vote that does not move is reported, and stops the next removal', async () => {
  expect((await remove('d', views[0]!, 1)).join()).toContain('keep its server running')
  expect(await remove('e', views[0]!, 1).catch(String)).toContain('nothing was changed')
  expect(members()).toEqual([...'abce'])
})
