import { expect, setDefaultTimeout, test } from 'bun:test'
import type { Site } from './site.ts'
import { Sites, type SitesOptions } from './sites.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

/** The virtual time until a renewal is acknowledged. */
function renew(sites: Sites, site = sites.site('l1')): number {
  let isDone = false
  site.write(() => {
    isDone = true
  }, true)
  return sites.run(60_000, () => isDone)
}

/** Renews every 2 s, and returns at the acknowledgement of the last renewal. */
function renewOften(sites: Sites, count: number, site?: Site): void {
  for (let done = 0; done < count; done++) {
    sites.run(2000)
    renew(sites, site)
  }
}

function renewingSites(options: Partial<SitesOptions> = {}): Sites {
  const sites = new Sites({ seed: 1, roundTripMs: 30, ...options })
  renewOften(sites, 3)
  return sites
}

const isCurrent = (sites: Sites, { raft }: Site): boolean => raft.status.applied === sites.leader!.raft.status.commit

test.each([3, 5])('of %d voters, only a quorum is sent each renewal, and none a commit notice', (voters) => {
  const sites = renewingSites({ voters })
  sites.sent = []
  renewOften(sites, 30)
  const counts = sites.followers.map(({ id }) => sites.sent.filter((line) => line.includes(`>${id} `)).length)
  const [renewals, pulses, heartbeats] = [30, 4, 12]
  const limit = ((voters - 1) / 2) * (renewals + pulses + heartbeats + pulses)
  expect(counts.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(limit)
})

test('all voters apply the last renewal within a heartbeat interval', () => {
  const sites = renewingSites()
  expect(sites.followers.some((site) => isCurrent(sites, site))).toBe(false)
  expect(sites.run(60_000, () => sites.followers.every((site) => isCurrent(sites, site)))).toBeLessThan(5100)
})

test.each([0, 1])('voter %d applies renewals promptly once a learner hurries it, at any moment', (at) => {
  for (let delayMs = 0; delayMs < 100; delayMs += 5) {
    const sites = renewingSites()
    const voter = sites.followers[at]!
    sites.schedule.after(2000 + delayMs, () => voter.run((raft) => raft.hurry(600)))
    for (let count = 0; count < 3; count++) {
      renewOften(sites, 1)
      expect(sites.run(60_000, () => isCurrent(sites, voter))).toBeLessThan(100)
    }
  }
})

test.each([0, 1])('voter %d does not wait when it reads, renews or takes over', (at) => {
  const sites = renewingSites()
  const voter = sites.followers[at]!
  voter.read(() => {})
  expect(sites.run(60_000, () => isCurrent(sites, voter))).toBeLessThan(100)
  renewOften(sites, 3, voter)
  expect(sites.run(60_000, () => isCurrent(sites, voter))).toBeLessThan(20)
  renewOften(sites, 3)
  sites.leader!.run((raft) => raft.transferLeadership(voter.id))
  expect(sites.run(60_000, () => sites.leader === voter)).toBeLessThan(200)
})

test.each([0, 1])('the loss of voter %d delays at most one renewal, by the response time', (at) => {
  const sites = renewingSites()
  sites.followers[at]!.isOff = true
  expect(renew(sites)).toBeLessThan(400)
  sites.run(2000)
  expect(renew(sites)).toBeLessThan(100)
})

test('withheld renewals do not slow down a failover', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const sites = renewingSites({ seed, roundTripMs: 150, voters: seed % 2 === 0 ? 5 : 3 })
    renewOften(sites, seed % 3)
    sites.leader!.isOff = true
    expect(renew(sites)).toBeLessThan(2000)
  }
})

test('voters on the local network apply each renewal at once', () => {
  const sites = renewingSites({ patch: ({ parts }) => Object.assign(parts.state.paths!, { isLocal: () => true }) })
  expect(sites.run(60_000, () => sites.followers.every((site) => isCurrent(sites, site)))).toBeLessThan(20)
})
