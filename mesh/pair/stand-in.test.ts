import { expect, test } from 'bun:test'
import { StandIn } from './stand-in.ts'

type Outages = (second: number) => boolean
const during =
  (from: number, to: number): Outages =>
  (second) =>
    second >= from && second < to

/** Each change of the arbiter in 20 minutes, as `SECOND NAME`. The witness is polled every 30 s, and the stand-in is heard all the time. */
function changes(current: string | undefined, isWitnessDown: Outages, isStandInDown: Outages = () => false): string[] {
  const standIn = new StandIn()
  const found: string[] = []
  let [witnessSince, standInSince]: (number | undefined)[] = []
  for (let second = 0; second < 1200; second++) {
    const isPolling = second % 30 === 0
    if (isPolling) witnessSince ??= second
    if (second % 30 === 1 && !isWitnessDown(second - 1)) witnessSince = undefined
    standInSince = isStandInDown(second) ? (standInSince ?? second) : undefined
    const arbiter = (name: string, since: number | undefined) => ({
      name,
      silentForMs: since === undefined ? 0 : Math.max(1, (second - since) * 1000),
    })
    const chosen = standIn.choose(
      arbiter('witness', witnessSince),
      arbiter('cluster', standInSince),
      current,
      second * 1000,
    )
    // As in `pairVoters`: a pairing ends after a minute of silence, and begins only with an arbiter that responds.
    const isUsable = chosen.name === current ? chosen.silentForMs < 60_000 : chosen.silentForMs === 0
    const next = isUsable ? chosen.name : undefined
    if (next !== current) found.push(`${second} ${next ?? 'none'}`)
    current = next
  }
  return found
}

test.each<[string, string | undefined, Outages, Outages | undefined, string[]]>([
  ['a witness that misses one poll stays', 'witness', during(30, 50), undefined, []],
  [
    'a dead witness is replaced until it is steady',
    'witness',
    during(30, 300),
    undefined,
    ['90 cluster', '421 witness'],
  ],
  ['a flapping witness is replaced once', 'witness', (second) => second % 180 >= 90, undefined, ['150 cluster']],
  ['a new leader keeps the stand-in', 'cluster', () => true, undefined, []],
  ['a single voter waits for one poll only', undefined, () => true, undefined, ['5 cluster']],
  ['a witness that was just named is used at once', 'cluster', () => false, undefined, ['1 witness']],
  ['a cut ends the wait for a steady witness', 'cluster', during(0, 60), during(70, 1200), ['91 witness']],
  [
    'a witness behind the line returns with it',
    'witness',
    during(30, 305),
    during(30, 305),
    ['90 none', '331 witness'],
  ],
  ['a dead witness is replaced after a cut', 'witness', () => true, during(0, 300), ['60 none', '334 cluster']],
])('%s', (_, current, isWitnessDown, isStandInDown, expected) => {
  expect(changes(current, isWitnessDown, isStandInDown)).toEqual(expected)
})

test("another witness does not wait because of its predecessor's silence", () => {
  const standIn = new StandIn()
  const cluster = { name: 'cluster', silentForMs: 0 }
  expect(standIn.choose({ name: 'old', silentForMs: 90_000 }, cluster, 'cluster', 0).name).toBe('cluster')
  expect(standIn.choose({ name: 'new', silentForMs: 0 }, cluster, 'cluster', 1).name).toBe('new')
})
