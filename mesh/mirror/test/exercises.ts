/** What the simulation does to a healthy mirror between its storms. Each exercise has one right outcome, or throws. */
import type { Random } from '../../../test/random/random.ts'
import type { Verdict } from '../check.ts'
import type { Primary } from '../primary.ts'
import type { Promises } from './promises.ts'
import { connect, geometry, type Server } from './server.ts'

export interface HealthyMirror {
  random: Random
  primary: Primary
  servers: { primary: Server; standby: Server }
  promises: Promises
  /** Starts a few writes and flushes. */
  startRequests(): void
  /** Runs until nothing can happen, and throws unless the promise has resolved. */
  finish<T>(what: string, promise: Promise<T>): T
}

/** One check stores the hashes, a sector goes bad on either disk, and the next check must repair it. */
export function damage({ random, primary, servers, promises, finish }: HealthyMirror): void {
  const offset = random.below(promises.sizeBytes)
  const server = random.pick(Object.values(servers))
  const expectVerdict = (expected: Verdict): void => {
    const found = finish('a check', primary.check(Math.floor(offset / geometry.regionBytes)))
    if (found !== expected) throw new Error(`a check says ${found}, not ${expected}`)
  }
  expectVerdict('equal')
  const { image } = server.disk
  image.durable[offset]! ^= 1
  if (random.chance(0.3)) image.badSector = offset
  expectVerdict(server.primary ? 'primary-repaired' : 'standby-repaired')
  if (image.durable[offset] !== promises.latest[offset]) throw new Error('a repair has not reached the disk')
}

/** Either side settles in the middle of requests, and the next connection has nothing to compare. */
export function settle({ random, primary, servers, startRequests, finish }: HealthyMirror): void {
  startRequests()
  const settling = random.pick([primary, servers.standby.standby!]).settle()
  finish('settling', settling.then(startRequests))
  const { sent } = connect(servers.primary, servers.standby)
  finish('a reconnection', Promise.resolve())
  if (sent.some(({ type }) => type === 'compare')) throw new Error('a settled mirror compares its images')
}

/** The primary must keep confirming, although no agent has recorded anything. */
export function leave({ primary, servers, startRequests, finish }: HealthyMirror): void {
  startRequests()
  finish('leaving', servers.standby.standby!.leave())
  startRequests()
  finish('a flush after the standby has left', primary.flush())
}
