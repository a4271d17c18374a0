import { expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readSource, root } from '../../test/checks/source-files.ts'
import { areas, safetyTests } from './areas.ts'
import equivalent from './equivalent.json'
import { mutantsOf } from './mutants.ts'
import { tryMutant } from './trial.ts'

test('mutants leave logging alone, and their keys do not depend on lines', () => {
  const source = 'async function f() { const t = now(); await sync(); log.info(a + b); return a && b < t }'
  for (const text of [source, `\n${source.replaceAll(' &&', '\n&&')}`])
    expect(mutantsOf('a.ts', text).map(({ key }) => key)).toEqual([
      'f: const t = now(); -> after the await',
      'f: await sync(); -> removed',
      'f: await sync(); -> not awaited',
      'f: a -> true',
      'f: b < t -> true',
      'f: b < t -> <=',
    ])
})

test('only a failure or an endless loop with a loaded mutant is a kill', async () => {
  const [tests, file] = ['mesh/pair/pair-voters.test.ts', 'mesh/pair/fork.ts']
  const source = readSource(file)
  const verdicts = []
  for (const mutant of [
    source,
    source.replace('<', '>'),
    `${source}for (;;);`,
    `${source}process.kill(process.pid, 9)`,
    '}',
  ])
    verdicts.push(await tryMutant(tests, file, mutant).catch(() => 'invalid'))
  // On a very busy machine, the loop's wall time ends before its CPU time.
  expect(verdicts).toEqual(['survived', 'killed', expect.stringMatching(/killed|undecided/), 'undecided', 'invalid'])
  expect(await tryMutant(tests, 'mesh/pair/witnesses.ts', '')).toBe('not loaded')
  expect(await tryMutant('absent.test.ts', file, source).catch(String)).toContain('fails without a mutant')
  expect(readSource(file)).toBe(source)
}, 120_000)

test('all listed files and equivalent mutants exist', () => {
  const files = Object.values(areas).flatMap((groups) => groups.flatMap(({ files }) => files))
  expect([...files, ...safetyTests()].filter((file) => !existsSync(join(root, file)))).toEqual([])
  for (const [file, reasons] of Object.entries(equivalent)) {
    const keys = mutantsOf(file, readSource(file)).map(({ key }) => key)
    expect(
      Object.keys(reasons).filter((key) => !keys.includes(key)),
      file,
    ).toEqual([])
  }
})
