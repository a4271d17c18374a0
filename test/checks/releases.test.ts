import { expect, test } from 'bun:test'
import { knownFeatureLevel, previousFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { version } from '../../package.json'
import releases from '../../scripts/releases.json'
import { testIf } from '../lab/conditional.ts'
import { readSource, root, sourceFiles } from './source-files.ts'

const git = (...args: string[]) => Bun.spawnSync(['git', ...args], { cwd: root })
const current = { version, featureLevel: knownFeatureLevel }
const seriesOf = (text: string) => text.split('.').slice(0, 2).join('.')
const previous = releases.findLast((release) => seriesOf(release.version) !== seriesOf(version))!
const supported = releases.filter((release) =>
  [previous.version, version].map(seriesOf).includes(seriesOf(release.version)),
)

test('the tree raises clusters to the level of the previous minor release, and has one level of its own', () => {
  expect([previousFeatureLevel, knownFeatureLevel]).toEqual([previous.featureLevel, previous.featureLevel + 1])
})

test('only the migrations and the recorded data name a release before the previous one', () => {
  const older = releases.filter((release) => !supported.includes(release)).map(({ version }) => seriesOf(version))
  const series = `(${older.map(RegExp.escape).join('|')})`
  const mention = new RegExp(`[Rr]eleases? ${series}(?!\\d)|(?<=\\s)${series}\\.0(?![.-]?\\w)`)
  const checked = sourceFiles().filter(
    (file) =>
      /\.(tsx?|md)$/.test(file) &&
      !/^(agent\/migrations|test\/fixtures)\/|\.(test|long)\.ts$|\/generated\/|^CHANGELOG|benchmarks\.md$/.test(file),
  )
  const found = checked.flatMap((file) =>
    readSource(file)
      .split('\n')
      .flatMap((line, index) => (mention.test(line) ? `${file}:${index + 1}` : [])),
  )
  expect(found).toEqual([])
})

test('versions rise, feature levels never fall, and the tree is newer than the last release', () => {
  for (const [index, later] of [...releases.slice(1), current].entries()) {
    const earlier = releases[index]!
    expect([later.version, Bun.semver.order(later.version, earlier.version)]).toEqual([later.version, 1])
    expect(later.featureLevel).toBeGreaterThanOrEqual(earlier.featureLevel)
    expect(earlier.version).toMatch(/^\d+\.\d+\.\d+$/)
    expect(earlier.commit).toMatch(/^[0-9a-f]{40}$/)
  }
})

test('the release notes have one section for each supported release', () => {
  const headings = [...readSource('CHANGELOG.md').matchAll(/^## (\d.*)$/gm)].map(([, heading]) => heading)
  const own = version.replace(/-dev$/, ' (in development)')
  expect(headings.reverse()).toEqual([...supported.map((release) => release.version), own])
})

test('the manual gives the feature level of each supported release', () => {
  const rows = [...readSource('docs/tasks/upgrade.md').matchAll(/^\| (\d+\.\d+\.\d+) +\| (\d+) /gm)]
  expect(rows.map(([, release, level]) => `${release} ${level}`).reverse()).toEqual(
    [...supported, current].map((release) => `${release.version.replace(/-.*/, '')} ${release.featureLevel}`),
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
