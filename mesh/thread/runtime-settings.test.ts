import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { runtimeSettings } from './runtime-settings.ts'

const script = `import { restartWithRuntimeSettings } from ${JSON.stringify(join(import.meta.dir, 'runtime-settings.ts'))}
  restartWithRuntimeSettings()
  console.log(JSON.stringify({ pid: process.pid, words: process.argv.slice(1), input: await Bun.stdin.text() }))`

/** What the program prints, and the allocator's own list of its options at the last start. */
function run(env: Record<string, string>) {
  const { pid, stdout, stderr } = Bun.spawnSync([process.execPath, '-e', script, 'two words', '', 'ä'], {
    env: { MIMALLOC_VERBOSE: '1', ...env },
    stdin: Buffer.from('a token'),
  })
  const option = (name: string) => [...`${stderr}`.matchAll(new RegExp(`option '${name}': (\\d+)`, 'g'))].at(-1)![1]
  return { pid, said: JSON.parse(`${stdout}`), delay: option('purge_delay'), holes: option('purge_holes_min_interval') }
}

test('the allocator takes the settings, and the process keeps its pid, arguments and input', () => {
  const { pid, said, delay, holes } = run({})
  expect(said).toEqual({ pid, words: ['two words', '', 'ä'], input: 'a token' })
  expect(delay).toBe(runtimeSettings.MIMALLOC_PURGE_DELAY)
  expect(holes).toBe(runtimeSettings.MIMALLOC_PURGE_HOLES_MIN_INTERVAL)
})

test("the user's own setting stays", () => {
  expect(run({ MIMALLOC_PURGE_DELAY: '7' })).toMatchObject({
    delay: '7',
    holes: runtimeSettings.MIMALLOC_PURGE_HOLES_MIN_INTERVAL,
  })
})

test('compiler and collector take theirs', () => {
  const { stderr } = Bun.spawnSync([process.execPath, '-e', script], { env: { BUN_JSC_dumpOptions: '1' } })
  const options = Object.entries(runtimeSettings).filter(([name]) => name.startsWith('BUN_JSC_'))
  expect(options).not.toBeEmpty()
  for (const [name, value] of options) expect(`${stderr}`).toContain(`${name.slice('BUN_JSC_'.length)}=${value} `)
})
