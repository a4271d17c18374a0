import { expect, test } from 'bun:test'
import { systemClock } from '../../clock/clock.ts'
import { StoreError } from '../../store/store.ts'
import type { Outcome } from './datagram.ts'
import { ForwardedProposals } from './forwarded-proposals.ts'
import { Proposer } from './proposer.ts'

const deadlineMs = 60_000

/** What comes of a proposal whose leader, and whichever comes after it, answers so; at `closed` the node stops. */
async function outcome(...answers: (Outcome | 'closed')[]): Promise<string> {
  let isOpen = true
  const proposer = new Proposer({
    id: 'me',
    clock: systemClock,
    proposeHere: async () => 'unknown',
    assertOpen: () => {
      if (!isOpen) throw new StoreError('Closed', 'the log is closed')
    },
    send(_, datagram) {
      const answer = answers.shift()!
      if (answer === 'closed') isOpen = false
      if (datagram.kind === 'proposal') proposer.answered(datagram.number, answer === 'closed' ? 'unknown' : answer)
      // The next leader.
      queueMicrotask(() => proposer.leadershipChanged(`after ${answer}`))
    },
  })
  proposer.leadershipChanged('first')
  return await proposer.propose(new Uint8Array(1), deadlineMs).then(
    () => 'committed',
    (error: StoreError) => error.code,
  )
}

test('proposed again to the next leader until one has committed it', async () => {
  expect(await outcome('not committed', 'unknown', 'committed')).toBe('committed')
})

test('a leader that is late is asked again, and proposes it once', async () => {
  const numbers: number[] = []
  const isAskedAgain = Promise.withResolvers<void>()
  let proposals = 0
  const atLeader = new ForwardedProposals({
    clock: systemClock,
    async propose() {
      proposals++
      await isAskedAgain.promise
      return { index: 1, term: 1 }
    },
    answer: (_, number, answer) => proposer.answered(number, answer),
  })
  const proposer = new Proposer({
    id: 'me',
    clock: systemClock,
    proposeHere: async () => 'unknown',
    assertOpen() {},
    askAgainMs: 5,
    send(_, datagram) {
      if (datagram.kind !== 'proposal') return
      numbers.push(datagram.number)
      if (numbers.length === 3) isAskedAgain.resolve()
      void atLeader.take('me', datagram.number, datagram.payload)
    },
  })
  proposer.leadershipChanged('leader')
  await proposer.propose(new Uint8Array(1), deadlineMs)
  expect([proposals, new Set(numbers).size]).toEqual([1, 1])
  // Started again, it counts anew: another payload under a number of before is another proposal.
  await Promise.all([1, 2].map((byte) => atLeader.take('me', 1, Uint8Array.of(byte))))
  expect(proposals).toBe(3)
})

test('a leader that is asked again may have taken it before, whatever it answers now', async () => {
  const answers: (Outcome | undefined)[] = [undefined, 'overloaded', undefined, 'not committed', 'committed']
  const proposer = new Proposer({
    id: 'me',
    clock: systemClock,
    proposeHere: async () => 'unknown',
    assertOpen() {},
    askAgainMs: 5,
    send(_, datagram) {
      const answer = answers.shift()
      if (answer && datagram.kind === 'proposal') proposer.answered(datagram.number, answer)
    },
  })
  proposer.leadershipChanged('leader')
  await proposer.propose(new Uint8Array(1), deadlineMs)
  expect(answers).toEqual([])
})

test('beyond 64 MiB a proposal is sent when others are committed, whole and in order', async () => {
  const sent: { number: number; bytes: number }[] = []
  const proposer = new Proposer({
    id: 'me',
    clock: systemClock,
    proposeHere: async () => 'unknown',
    assertOpen() {},
    send(_, datagram) {
      if (datagram.kind === 'proposal') sent.push({ number: datagram.number, bytes: datagram.payload.byteLength })
    },
  })
  proposer.leadershipChanged('leader')
  const sizes = [30, 30, 3, 2, 1].map((megabytes) => megabytes * 1024 * 1024)
  const proposed = sizes.map((size) => proposer.propose(new Uint8Array(size), deadlineMs))
  const untilSent = async (count: number) => {
    while (sent.length < count) await new Promise(setImmediate)
  }
  await untilSent(3)
  expect(sent.map(({ bytes }) => bytes)).toEqual(sizes.slice(0, 3))
  for (let next = 0; next < sizes.length; next++) {
    await untilSent(next + 1)
    proposer.answered(sent[next]!.number, 'committed')
    await proposed[next]
  }
  expect(sent.map(({ bytes }) => bytes)).toEqual(sizes)
})

test('an overloaded leader is told of at once', async () => {
  expect(await outcome('not committed', 'overloaded')).toBe('Overloaded')
})

test('once a leader may have taken it nobody says that nothing was written', async () => {
  expect(await outcome('unknown', 'overloaded', 'committed')).toBe('committed')
  expect(await outcome('unknown', 'closed')).toBe('Unknown')
  expect(await outcome('closed')).toBe('Unknown')
})

test('a slow link gets no heap of proposals: they wait their turn, and who gives up knows that nothing was written', async () => {
  const size = 40_000
  const inLink: number[] = []
  const sent: number[] = []
  const proposer = new Proposer({
    id: 'me',
    clock: systemClock,
    proposeHere: async () => 'unknown',
    assertOpen() {},
    askAgainMs: 5,
    queuedBytes: () => inLink.length * size,
    send(_, datagram) {
      if (datagram.kind !== 'proposal') return
      inLink.push(datagram.number)
      sent.push(datagram.payload[0]!)
    },
  })
  proposer.leadershipChanged('leader')
  const propose = (name: number, timeoutMs = deadlineMs) => proposer.propose(new Uint8Array(size).fill(name), timeoutMs)
  const patient = [1, 2, 3, 4].map((name) => propose(name))
  expect(await propose(5, 30).catch((error: StoreError) => error.code)).toBe('NoQuorum')
  expect(sent).toEqual([1, 2])
  const carrying = setInterval(() => {
    for (const number of inLink.splice(0)) proposer.answered(number, 'committed')
  }, 1)
  await Promise.all(patient)
  clearInterval(carrying)
  expect(sent).toEqual([1, 2, 3, 4])
})

/** The leader gets each proposal when its clock is `lateMs` further, unless `isCut` holds it in the link. */
function forwarding(lateMs: number, isCut: boolean) {
  const proposed: Uint8Array[] = []
  const inLink: (() => Promise<void>)[] = []
  const atLeader = new ForwardedProposals({
    clock: { ...systemClock, nowMs: () => Date.now() + lateMs },
    propose: async (payload) => ({ index: proposed.push(payload), term: 1 }),
    answer: (_, number, answer) => proposer.answered(number, answer),
  })
  const proposer = new Proposer({
    id: 'me',
    clock: systemClock,
    proposeHere: async () => 'unknown',
    assertOpen() {},
    send(_, datagram) {
      if (datagram.kind !== 'proposal') return
      const deliver = () => atLeader.take('me', datagram.number, datagram.payload)
      if (isCut) inLink.push(deliver)
      else void deliver()
    },
  })
  proposer.leadershipChanged('leader')
  return { proposer, proposed, inLink }
}

test.each([
  ['is dropped', 100, 0],
  ['is kept if a slow line needs that long for it', 1_000_000, 1],
])('a proposal that arrives a minute after its deadline %s', async (_, sizeBytes, count) => {
  const { proposer, proposed, inLink } = forwarding(60_000, true)
  expect(await proposer.propose(new Uint8Array(sizeBytes), 50).catch(({ code }) => code)).toBe('Unknown')
  await inLink[0]!()
  expect(proposed).toHaveLength(count)
})

test('a node whose clock is behind can still write', async () => {
  const { proposer, proposed } = forwarding(3_600_000, false)
  await proposer.propose(new Uint8Array(1), deadlineMs)
  expect(proposed).toHaveLength(1)
})
