import { expect, test } from 'bun:test'
import { type ExpectedGuest, exposureAtStart, needsDht, needsMappedPort, nextExposure } from './exposure.ts'

interface Step {
  members?: string[]
  local?: string[]
  guests?: ExpectedGuest[]
  router?: string
}

/** One letter for each step of 40 s: `-` for neither, `d` for the DHT alone, `D` for the DHT and a mapped port. */
function exposures(stored: string[], steps: Step[]): string {
  let exposure = exposureAtStart({ members: stored, router: 'home' }, 0)
  const letters = steps.map(({ members = ['b', 'c'], local = members, guests = [], router = 'home' }, index) => {
    exposure = nextExposure(exposure, { members, local: new Set(local), guests, router }, index * 40_000)
    return needsMappedPort(exposure) ? 'D' : needsDht(exposure) ? 'd' : '-'
  })
  return letters.join('')
}

const times = (count: number, step: Step): Step[] => Array.from({ length: count }, () => step)
const both = ['b', 'c']
const withoutC = { local: ['b'] }

test.each<[string, string[], Step[], string]>([
  ['a single server', [], times(2, { members: [] }), '--'],
  ['a single server that is moved', [], times(2, { members: [], router: 'other' }), '--'],
  ['one network', both, times(2, {}), '--'],
  ['a token, until it is used up', both, [{}, { guests: ['token'] }, {}, {}], '-DD-'],
  ['a profile', both, [{ guests: ['profile'] }, {}, {}], 'dd-'],
  ['a restored cluster that awaits a member', [], [{ members: [], guests: ['former-member'] }], 'D'],
  ['a member that joins from elsewhere', ['b'], [{ members: ['b'] }, ...times(3, withoutC)], '-DDD'],
  ['a start with a member elsewhere', ['b'], [{ local: [] }], 'D'],
  ['the first start after an upgrade', [], [{ local: [] }, {}, {}], 'DD-'],
  ['a power cut', both, [...times(4, { local: [] }), {}], '-----'],
  ['a member that reboots', both, [{}, ...times(4, withoutC), {}], '------'],
  ['a member that stays away, and returns', both, [{}, ...times(6, withoutC), {}, {}], '-----DDD-'],
  ['a missing member that is removed', ['b'], [withoutC, ...times(2, { members: ['b'] })], 'DD-'],
  ['this server is moved', both, times(3, { local: [], router: 'other' }), '-DD'],
  ['all servers are moved', both, [{ router: 'other' }, ...times(2, { ...withoutC, router: 'other' })], '---'],
  ['a node that is no member', both, [{ local: [...both, 'removed'] }, {}], '--'],
])('%s', (_scene, stored, steps, expected) => {
  expect(exposures(stored, steps)).toBe(expected)
})
