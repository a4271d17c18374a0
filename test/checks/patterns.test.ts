import { expect, test } from 'bun:test'
import { check } from 'recheck'
import { devDependencies } from '../../package.json'
import { cacheDirectory, readRecord, replaceFile } from '../../scripts/inputs/cache.ts'
import { type Pattern, readPatterns } from './patterns.ts'
import { readSource, sourceFiles } from './source-files.ts'

// By itself it takes Java where there is one: that is three times slower, and leaves a folder in /tmp.
if (process.arch === 'x64') process.env.RECHECK_BACKEND ??= 'native'

/** One line for each pattern whose time may grow faster than the text it is tried on. */
async function doubtful(patterns: readonly Pattern[], judged = new Map<string, string>()): Promise<string[]> {
  const found: string[] = []
  for (const { at, source, flags } of patterns) {
    if (source === undefined) {
      found.push(`${at} puts a pattern together: only constant ones can be judged`)
      continue
    }
    const pattern = `/${source}/${flags}`
    let verdict = judged.get(pattern)
    if (verdict === undefined) {
      // Proves it, in place of trying texts for a while; that cannot be done for look-ahead and back-references.
      const judgement = await check(source, flags, { checker: 'automaton', timeout: null })
      verdict = judgement.status === 'safe' ? '' : 'cannot be judged'
      if (judgement.status === 'vulnerable') {
        verdict = `${judgement.complexity.summary}, as for ${judgement.attack.pattern}`
      }
      judged.set(pattern, verdict)
    }
    if (verdict !== '') found.push(`${at} ${pattern}: ${verdict}`)
  }
  return found
}

test('patterns of the product run in linear time', async () => {
  const files = sourceFiles()
    .filter((file) => /^(?:api|agent|mesh)\/.*\.c?ts$/.test(file))
    .filter((file) => !/\/(?:generated|test)\/|\.(?:d|test|long|bench)\.ts$/.test(file))
  const patterns = files.flatMap((file) => readPatterns(file, readSource(file)))
  expect(patterns.length).toBeGreaterThan(100)
  // A proof depends only on the pattern and the checker's version, and all proofs take over a minute.
  const proofs = cacheDirectory(`linear-patterns-${devDependencies.recheck}.json`)
  const judged = new Map(readRecord<[string, string][]>(proofs))
  const found = await doubtful(patterns, judged)
  replaceFile(proofs, JSON.stringify([...judged].filter(([, verdict]) => verdict === '')))
  expect(found).toEqual([])
}, 1_500_000)

test('a pattern that goes back and forth is named, however it is written', async () => {
  const literal = 'new RegExp(`^(?:$' + '{word})*$`)'
  const source = [
    'const a = /^(a+)+$/',
    "const word = '[a-z]+'",
    `const b = ${literal}`,
    'const c = (name: string) => new RegExp(name)',
    "const d = '/(b+)+$/' // nor /(c+)+$/",
    'const e = /^[a-z]+$/',
    "const f = a.split(/(?:d|d)+$/)[0].replace(/ +$/, '')",
    "const g = a.match('(e+)+$')",
  ].join('\n')
  const found = await doubtful(readPatterns('api/a.ts', source))
  expect(found.map((line) => line.split(' ')[0])).toEqual([1, 3, 4, 7, 7, 8].map((line) => `api/a.ts:${line}`))
}, 120_000)
