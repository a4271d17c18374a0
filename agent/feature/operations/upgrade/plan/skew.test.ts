import { expect, test } from 'bun:test'
import { version } from '../../../../../package.json'
import { skewProblem, skippedRelease, type VersionedNode } from './skew.ts'

test.each([
  ['0.5.0', '0.5.9', undefined],
  ['0.5.0', '0.6.3', undefined],
  ['0.5.1-dev', '0.6.0', undefined],
  ['0.4.0-dev', '0.6.0', '0.5'],
  ['0.7.0', '0.5.0', undefined],
  ['0.5.9', '0.7.0-dev', '0.6'],
  ['0.9.0', '0.14.0', '0.10'],
])('from %s to %s, the missing step is %p', (from, to, step) => {
  expect(skippedRelease(from, to)).toBe(step)
})

test('a major version follows the last minor version before it', () => {
  const step = (from: string, to: string) => skippedRelease(from, to, { 0: 9 })
  expect([step('0.8.0', '1.0.0'), step('0.9.1', '1.0.0'), step('0.9.1', '1.1.0')]).toEqual(['0.9', undefined, '1.0'])
})

test('each release leads to the next one and no further', async () => {
  const listed = await Bun.file(new URL('../../../../../scripts/releases.json', import.meta.url)).json()
  const releases: { version: string }[] = [...listed, { version }]
  const minors = releases.map((release) => release.version.split('.', 2).join('.'))
  for (const from of releases.keys()) {
    for (const to of releases.keys()) {
      const step = minors.slice(from, to).find((minor) => minor !== minors[from] && minor !== minors[to])
      expect(skippedRelease(releases[from]!.version, releases[to]!.version), `${minors[from]} to ${minors[to]}`).toBe(
        step,
      )
    }
  }
})

test.each<[string, number[], Partial<VersionedNode>, boolean]>([
  ['an unfinished upgrade', [5, 6, 6], {}, true],
  ['an old cluster with one new server', [5, 5, 7], {}, true],
  ['an old server that is off', [5, 6, 6], { isOnline: false }, false],
  ['an old edge node', [5, 6, 6], { isEdge: true }, false],
  ['a server that returns during the rollout', [5, 6, 7], {}, false],
])('%s', (_, minors, first, isRefused) => {
  const nodes = minors.map(
    (minor, index): VersionedNode => ({ name: `n${index}`, role: 'voter', isOnline: true, version: `0.${minor}.0` }),
  )
  Object.assign(nodes[0]!, first)
  const refusal = '0.7.0 skips a release, because n0 runs 0.5: upgrade the cluster to 0.6 first'
  expect(skewProblem('0.7.0', nodes)).toBe(isRefused ? refusal : undefined)
})
