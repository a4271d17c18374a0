import { expect, test } from 'bun:test'
import { knownFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { version } from '../../package.json'
import releases from '../../scripts/releases.json'
import { testIf } from '../lab/conditional.ts'
import { readSource, root } from './source-files.ts'

const git = (...args: string[]) => Bun.spawnSync(['git', ...args], { cwd: root })
const current = { version, featureLevel: knownFeatureLevel }

test('versions rise, feature levels never fall, and the tree is newer than the last release', () => {
  for (const [index, later] of [...releases.slice(1), current].entries()) {
    const earlier = releases[index]!
    expect([later.version, Bun.semver.order(later.version, earlier.version)]).toEqual([later.version, 1])
    expect(later.featureLevel).toBeGreaterThanOrEqual(earlier.featureLevel)
    expect(earlier.version).toMatch(/^\d+\.\d+\.\d+$/)
    expect(earlier.commit).toMatch(/^[0-9a-f]{40}$/)
  }
})

test('the release notes have one section for each release and for this tree', () => {
  const headings = [...readSource('CHANGELOG.md').matchAll(/^## (\d.*)$/gm)].map(([, heading]) => heading)
  const own = version.replace(/-dev$/, ' (in development)')
  expect(headings.reverse()).toEqual([...releases.map((release) => release.version), own])
})

test('the manual gives the feature level of each release', () => {
  const rows = [...readSource('docs/tasks/upgrade.md').matchAll(/^\| (\d+\.\d+\.\d+) +\| (\d+) /gm)]
  expect(rows.map(([, release, level]) => `${release} ${level}`).reverse()).toEqual(
    [...releases, current].map((release) => `${release.version.replace(/-.*/, '')} ${release.featureLevel}`),
  )
})

const hasHistory = git('rev-parse', '--is-shallow-repository').stdout.toString().trim() === 'false'
testIf(hasHistory, 'needs a clone with its history')('each commit has the listed version and feature level', () => {
  for (const { commit, version, reportedVersion = version, featureLevel } of releases) {
    const has = (line: string, path: string) => git('grep', '--quiet', line, commit, '--', path).success
    expect([version, has(`"version": "${reportedVersion}"`, 'package.json')]).toEqual([version, true])
    expect([version, has(`knownFeatureLevel = ${featureLevel}$`, 'mesh/log')]).toEqual([version, true])
  }
})
