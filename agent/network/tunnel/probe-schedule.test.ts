import { expect, test } from 'bun:test'
import { innerIndex } from './candidates.ts'
import { ProbeSchedule } from './probe-schedule.ts'
import { trafficBits } from './shared.ts'

const { sent, receivedByTunnel } = trafficBits

/** A peer with two endpoints and an overlay address, of which those in `working` answer by the next round. */
function peerWith(working: number[]) {
  const schedule = new ProbeSchedule()
  let pinged: number[] = []
  /** Runs rounds of 250 ms and returns the number of pings. */
  const rounds = (count: number, traffic: (round: number) => number = () => 0) => {
    let pings = 0
    for (let round = 0; round < count; round++) {
      const answered = new Map([0, 1, innerIndex].map((one) => [one, pinged.includes(one) && working.includes(one)]))
      pinged = schedule.round({ answered, current: 0, traffic: traffic(round), elapsedMs: 250 })
      pings += pinged.length
    }
    return pings
  }
  const alive = () => schedule.paths.flatMap(({ isAlive }, index) => (isAlive ? index : []))
  return { schedule, rounds, alive }
}

const hour = 4 * 3600

test('traffic in both directions needs only the rare sweep', () => {
  const { rounds, alive } = peerWith([0, innerIndex])
  rounds(hour)
  expect(rounds(hour, () => sent | receivedByTunnel)).toBe(30 * 3)
  expect(alive()).toEqual([0, innerIndex])
})

test('an unanswered packet every 20 s costs one ping each', () => {
  const { rounds } = peerWith([0, innerIndex])
  rounds(hour)
  expect(rounds(hour, (round) => (round % 80 === 0 ? sent : 0))).toBeLessThanOrEqual(180 + 30 * 3)
})

test('a dead peer is noticed four rounds after a packet, on all its paths at once', () => {
  const working = [0, innerIndex]
  const { rounds, alive } = peerWith(working)
  rounds(100)
  working.length = 0
  rounds(4, (round) => (round === 0 ? sent : 0))
  expect(alive()).toEqual([0, innerIndex])
  rounds(1)
  expect(alive()).toEqual([])
})

test('a dead peer is searched for with back-off, and found when it returns', () => {
  const working: number[] = []
  const { rounds, alive } = peerWith(working)
  expect(rounds(8, () => sent)).toBe(8 * 3)
  rounds(400)
  expect(rounds(hour, () => sent)).toBe(180 * 3)
  working.push(1, innerIndex)
  rounds(81)
  expect(alive()).toEqual([1, innerIndex])
})

test('lost pings do not kill a path on which packets arrive', () => {
  const working = [0, innerIndex]
  const { rounds, alive } = peerWith(working)
  rounds(100)
  working.length = 0
  rounds(hour, () => receivedByTunnel)
  expect(alive()).toEqual([0, innerIndex])
})
