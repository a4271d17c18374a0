import { afterEach, beforeEach, expect, jest, test } from 'bun:test'
import type { Dht } from './dht-choice.ts'
import { DhtSelector, type Surroundings } from './dht-selector.ts'

beforeEach(() => void jest.useFakeTimers())
afterEach(() => void jest.useRealTimers())

const behindNat: Surroundings = { hostAddresses: ['192.168.1.2'], known: [], answering: [] }
const open = { hostAddresses: ['51.10.0.1'], known: ['51.10.0.1:6444'], answering: ['51.10.0.1:6444'] }
const lost = { ...open, hostAddresses: behindNat.hostAddresses }
const offline = { ...open, hostAddresses: [] }
const onlyIpv6 = { ...open, hostAddresses: ['2001:db8::1'] }
const unanswered = { ...behindNat, known: ['51.10.0.2:6444'] }
const answered = { ...unanswered, answering: unanswered.known }

/** Each step lasts 40 s. */
function choices([first, ...steps]: Surroundings[], asked?: Dht): Dht[] {
  const selector = new DhtSelector({ asked, isAdvertised: false }, first!)
  const chosen = [selector.choice.dht]
  for (const step of steps) {
    selector.update(step, () => chosen.push(selector.choice.dht))
    jest.advanceTimersByTime(40_000)
  }
  selector.stop()
  return chosen
}

test.each<[string, Surroundings[], Dht[]]>([
  ['a public address arrives late', [behindNat, open, open], ['public', 'none']],
  ['the public address is lost', [open, lost, lost, lost, lost], ['none']],
  ['only IPv6 remains', [open, onlyIpv6, onlyIpv6], ['none']],
  ['a public address comes and goes', [behindNat, open, open, lost, lost], ['public', 'none', 'public']],
  ['the public address is away briefly', [behindNat, open, open, lost, open, lost, open], ['public', 'none']],
  ['the cable is unplugged', [behindNat, open, open, offline, offline], ['public', 'none']],
  ['a public member joins and fails', [behindNat, answered, answered, unanswered, unanswered], ['public', 'none']],
  [
    'a public member joins while a token is valid',
    [behindNat, ...Array(3).fill({ ...answered, hasToken: true })],
    ['public'],
  ],
  ['a member behind a firewall joins', [behindNat, unanswered, unanswered], ['public']],
])('%s', (_what, steps, expected) => {
  expect(choices(steps)).toEqual(expected)
})

test('a configured DHT never changes', () => {
  for (const asked of ['none', 'public', { hosts: ['dht.test:1'] }] as const)
    expect(choices([open, lost, lost, open, open], asked)).toEqual([asked])
})
