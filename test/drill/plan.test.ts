import { expect, test } from 'bun:test'
import {
  firstBoundSeed,
  firstRealSeed,
  type Plan,
  pairsOf,
  planOf,
  possiblePairs,
  shorten,
  situationsOf,
} from './plan.ts'

const steps = [...'abcdefghijklmnop'].map((name) => ({
  name,
  isDestructive: name < 'e',
  minServers: name === 'p' ? 2 : 1,
}))
const seeds = [...Array(12).keys()]
const namesOf = ({ rounds }: Plan) => rounds.map((round) => round.map(({ name }) => name))

test('a seed decides the plan, whose rounds fit the topology and have at most one destructive step', () => {
  const plans = seeds.map((seed) => planOf(seed, steps))
  expect(planOf(3, steps)).toEqual(plans[3]!)
  expect(new Set(plans.map(({ topology }) => topology)).size).toBe(4)
  for (const plan of plans) {
    expect(namesOf(plan).flat().includes('p')).toBe(plan.topology !== 'one')
    expect(namesOf(plan).filter((round) => round.filter((name) => name < 'e').length > 1)).toEqual([])
  }
})

test('steps for a bound namespace change only the plans of the higher seeds', () => {
  const all = [
    ...steps,
    { name: 'alone', needs: 'binding', runsAlone: true },
    { name: 'witness', needs: 'witness' },
  ] as const
  expect(planOf(3, all)).toEqual(planOf(3, steps))
  const plans = seeds.map((seed) => planOf(firstBoundSeed + seed, all))
  expect(new Set<string>(plans.map(({ topology }) => topology))).toEqual(
    new Set(['shop', 'shop-router', 'shop-witness', 'two-witness']),
  )
  for (const plan of plans) {
    expect(namesOf(plan).flat().includes('witness')).toBe(plan.topology.endsWith('witness'))
    expect(namesOf(plan).filter((round) => round.includes('alone'))).toEqual(Array(67).fill(['alone']))
    expect(plan.features).not.toContain('last-release')
  }
})

test('real hosts have their own seeds, and each round there has one of their steps', () => {
  const common = [...steps, { name: 'clock', needs: 'namespace-hosts' }] as const
  const all = [...common, { name: 'reboot', needs: 'real-hosts' }, { name: 'stop', needs: 'real-hosts' }] as const
  for (const seed of [3, firstRealSeed - 1]) expect(planOf(seed, all)).toEqual(planOf(seed, common))
  const plan = planOf(firstRealSeed, all)
  expect(plan.topology).toBe('real-shop')
  expect(namesOf(plan).filter((round) => round.includes('clock') || !/reboot|stop/.test(round.join()))).toEqual([])
  expect(possiblePairs(all)).not.toContain('clock + reboot')
})

test('situations have their own plans, which play each one before any repeats', () => {
  const traits = { isSituation: true, runsAlone: true }
  const all = [
    ...steps,
    { ...traits, name: 'x' },
    { ...traits, name: 'y' },
    { ...traits, name: 'night', needs: 'real-hosts' },
  ] as const
  expect(planOf(firstBoundSeed, all)).toEqual(planOf(firstBoundSeed, steps))
  for (const seed of seeds) {
    const plan = situationsOf(seed, 'two-witness', all)
    const [names, first] = [namesOf(plan).flat(), plan.features.includes('last-release') ? 1 : 0]
    expect(names.lastIndexOf('upgrade')).toBe(first - 1)
    expect(names.slice(first).join('')).toMatch(/^((xy)+|(yx)+)$/)
    expect(namesOf(situationsOf(seed, 'real-shop', all))[first]).toEqual(['night'])
  }
})

test('pairs that earlier runs have covered are avoided', () => {
  const covered = possiblePairs(steps).filter((_, index) => index % 2 === 0)
  const repeats = (known: string[]) =>
    seeds
      .flatMap((seed) => planOf(seed, steps, known).rounds.slice(0, 5).flatMap(pairsOf))
      .filter((pair) => covered.includes(pair)).length
  expect(repeats(covered)).toBeLessThan(0.7 * repeats([]))
})

test('shortening keeps only what the failure needs', async () => {
  const rounds = ['abc', 'def', 'ghi'].map((names) =>
    [...names].map((name) => ({ name, seed: 0, delaySeconds: 0, manner: 'once' as const })),
  )
  const fails = async (plan: Plan) => /b.*h/.test(namesOf(plan).join()) && plan.features.includes('cron')
  const shortest = await shorten({ seed: 0, topology: 'two', features: ['helm', 'cron'], rounds }, fails)
  expect([namesOf(shortest), shortest.features]).toEqual([[['b'], ['h']], ['cron']])
})
