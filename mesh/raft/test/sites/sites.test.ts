import { expect, setDefaultTimeout, test } from 'bun:test'
import type { Raft } from '../../raft.ts'
import {
  electionsAfterPause,
  electionsOnLossyLine,
  electionsUnderLoad,
  electionsWithOneBrokenPath,
  electionsWithStallingLeader,
  failoverMs,
} from './scenarios.ts'
import { Sites } from './sites.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

type Patch = (raft: Raft) => void

const seeds = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1)
const sum = (values: number[]): number => values.reduce((a, b) => a + b, 0)

/** All times are virtual. */
function slowestFailoverMs(roundTripMs: number, request: 'write' | 'read', patch?: Patch): number {
  const origins = ['follower', 'learner'] as const
  const options = seeds(20).map((seed) => ({ seed, roundTripMs, patch, voters: seed % 2 === 0 ? 5 : 3 }))
  return Math.max(...options.flatMap((each) => origins.map((from) => failoverMs(each, from, request))))
}

/** The datagrams of a WAN write from a learner that are alarms. */
function falseAlarms(patch?: Patch): number {
  const sites = new Sites({ seed: 1, roundTripMs: 150, patch })
  for (const site of sites.followers) site.stall(300)
  sites.site('l1').write()
  sites.run(2000)
  return sites.sent.filter((line) => line.endsWith('alarm')).length
}

const underLoad = (patch?: Patch): number =>
  sum(seeds(3).map((seed) => electionsUnderLoad({ seed, roundTripMs: 1, patch }, 1200, 30_000)))

/** Each property, and a broken core that violates it. */
const properties: { name: string; holds(patch?: Patch): boolean; without: string; patch: Patch }[] = [
  {
    name: 'a write after the power cut of the leader takes under 1 s on a LAN',
    holds: (patch) => slowestFailoverMs(1, 'write', patch) < 1000,
    without: 'alarms',
    patch: (raft) => Object.assign(raft, { setProposing: () => {} }),
  },
  {
    name: 'a write after the power cut of the leader takes under 2 s at 150 ms',
    holds: (patch) => slowestFailoverMs(150, 'write', patch) < 2000,
    without: 'turns in the first round',
    patch: ({ parts: { election } }) => Object.assign(election, { leaderFailed: () => election.preCampaign() }),
  },
  {
    name: 'one broken path does not depose the leader',
    holds: (patch) => electionsWithOneBrokenPath({ seed: 1, roundTripMs: 30, patch }) === 0,
    without: 'a probe by each voter',
    patch: ({ parts: { election, suspicion } }) => {
      suspicion.defers = () => false
      election.hearsLeader = () => false
    },
  },
  {
    name: 'stalls of all processes cause no election',
    holds: (patch) => underLoad(patch) === 0,
    without: 'longer timeouts after delays',
    patch: ({ parts: { suspicion } }) => Object.assign(suspicion, { tolerate: () => {} }),
  },
  {
    name: 'a leader that keeps stalling is not deposed',
    holds: (patch) => electionsWithStallingLeader({ seed: 1, roundTripMs: 1, patch }) === 0,
    without: 'its warning to the followers',
    patch: (raft) => Object.assign(raft, { stalled: () => {} }),
  },
  {
    name: 'a pause of the whole machine causes no election',
    holds: (patch) => electionsAfterPause({ seed: 1, roundTripMs: 1, patch }) === 0,
    without: 'care after a late tick',
    patch: ({ parts: { suspicion } }) => {
      const isOver = suspicion.isOver.bind(suspicion)
      suspicion.isOver = (deadline, isLate) => isLate || isOver(deadline, false)
    },
  },
  {
    name: 'a slow commit raises no alarm',
    holds: (patch) => falseAlarms(patch) === 0,
    without: 'receipts',
    patch: ({ parts: { reads } }) => Object.assign(reads, { noteWaiting: () => {} }),
  },
]

for (const { name, holds, without, patch } of properties) {
  test(`${name}, but not without ${without}`, () => {
    expect({ intact: holds(), broken: holds(patch) }).toEqual({ intact: true, broken: false })
  })
}

test('a read after the power cut of the leader is answered within 1 s on a LAN', () => {
  expect(slowestFailoverMs(1, 'read')).toBeLessThan(1000)
})

test.each([30, 600])('a lossy line with a round trip of %d ms causes no election', (roundTripMs) => {
  for (const whose of ['leader', 'follower'] as const) {
    expect(electionsOnLossyLine({ seed: 1, roundTripMs }, whose, 1_200_000)).toBe(0)
  }
})

test('with nobody waiting, a dead leader is replaced within 7 s', () => {
  const sites = new Sites({ seed: 1, roundTripMs: 30 })
  sites.leader!.isOff = true
  expect(sites.run(60_000, () => sites.leader !== undefined)).toBeLessThan(7000)
})

test('an idle fed learner exchanges one routine pair per pulse, and nothing when others write', () => {
  const sites = new Sites({ seed: 1, roundTripMs: 30 })
  const leader = sites.leader!
  sites.every(2000, () => leader.write())
  sites.run(60_000)
  const pair = [`${leader.id}>l1 routine feed`, `l1>${leader.id} routine fed`]
  expect(sites.sent.filter((line) => line.includes('l1'))).toEqual(seeds(4).flatMap(() => pair))
})

test('an idle voter exchanges one pair every 5 s', () => {
  const sites = new Sites({ seed: 1, roundTripMs: 30 })
  const { id } = sites.followers[0]!
  sites.run(300_000)
  expect(sites.sent.filter((line) => line.includes(id)).length).toBeWithin(118, 123)
})

test('a site that is cut off, and the leader, try each other no more often than the pulse', () => {
  const sites = new Sites({ seed: 1, roundTripMs: 30 })
  const leader = sites.leader!
  const lost = [sites.followers[0]!, sites.site('l1')]
  for (const site of lost) {
    sites.cut.add(site.id)
    site.write()
    site.read(() => {})
  }
  sites.run(15_000)
  sites.sent = []
  sites.run(300_000)
  for (const { id } of lost) {
    for (const way of [`${leader.id}>${id}`, `${id}>${leader.id}`]) {
      expect(sites.sent.filter((line) => line.startsWith(way)).length).toBeWithin(1, 21)
    }
  }
})

test('a cut-off leader with a pending request steps down within 2 s and tells the nodes that it reaches', () => {
  const sites = new Sites({ seed: 1, roundTripMs: 30 })
  for (const { id } of sites.followers) sites.cut.add(id)
  const learner = sites.site('l1')
  learner.read(() => {})
  expect(sites.run(60_000, () => learner.raft.parts.state.leader === null)).toBeLessThan(2000)
})

test('a leader that restarts quickly does not slow down the next failover', () => {
  const sites = new Sites({ seed: 1, roundTripMs: 1 })
  const failover = (): number => {
    const leader = sites.leader!
    let isDone = false
    leader.isOff = true
    sites.site('l1').write(() => {
      isDone = true
    })
    const durationMs = sites.run(60_000, () => isDone)
    sites.run(1000)
    leader.restart()
    sites.run(5000)
    return durationMs
  }
  expect(Math.max(failover(), failover(), failover())).toBeLessThan(1000)
})

/** Each iteration of every voter's event loop takes this long from now on, so that all its timers are late. */
function overloaded(seed: number, iterationMs: number): Sites {
  const sites = new Sites({ seed, roundTripMs: 1 })
  for (const site of [sites.leader!, ...sites.followers]) {
    sites.setLine(site, { roundTripMs: 2 * iterationMs })
    site.raft.setElectionTicks((20 * iterationMs) / 100)
    const iterate = (): void => {
      site.stall(iterationMs)
      sites.schedule.after(iterationMs + 0.001, iterate)
    }
    sites.schedule.after(sites.random() * iterationMs, iterate)
  }
  sites.run(iterationMs)
  return sites
}

test.each(seeds(5))('overloaded voters elect a leader after a common restart, and keep it (seed %d)', (seed) => {
  const sites = overloaded(seed, 2000)
  sites.run(20_000)
  for (const site of sites.all) {
    site.restart()
    const { state } = site.raft.parts
    state.timerAt = state.now
    state.drawTimeout()
  }
  sites.run(240_000)
  const { leader, term } = sites
  expect(leader).toBeDefined()
  sites.every(3000, () => sites.site('l1').write())
  sites.run(600_000)
  expect([sites.leader?.id, sites.term]).toEqual([leader!.id, term])
})

test.each(seeds(5))('overloaded voters replace a dead leader (seed %d)', (seed) => {
  const sites = overloaded(seed, 300)
  sites.leader!.isOff = true
  let isWritten = false
  sites.site('l1').write(() => {
    isWritten = true
  })
  sites.run(60_000)
  expect(isWritten).toBe(true)
})
