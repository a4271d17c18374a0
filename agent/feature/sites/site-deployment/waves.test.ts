import { expect, test } from 'bun:test'
import { planRollout, type SiteTarget } from './rollout.ts'

test.each([
  [[], [1, 1, 2, 4, 5, 5, 2]],
  [
    ['7', '8', '9'],
    [1, 1, 1, 3, 5, 5, 4],
  ],
])('with the first sites %j, the waves are %j', (firstSites, sizes) => {
  const targets = Array.from(
    { length: 20 },
    (_, at): SiteTarget => ({
      site: `${at}`,
      isOnline: true,
      updated: false,
      isUnproven: false,
      health: { phase: 'Ready' },
    }),
  )
  for (const size of sizes) {
    const { writes } = planRollout({ firstSites, maxWaveSize: 5 }, targets)
    expect(writes).toHaveLength(size)
    for (const target of writes) target.updated = true
  }
})
