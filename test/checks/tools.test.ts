import { expect, test } from 'bun:test'
import { root } from './source-files.ts'

// tsc is a Go program, and most of what it allocates stays in use.
const env = { ...process.env, GOGC: 'off', GOMEMLIMIT: '3GiB' }

async function run(...command: string[]): Promise<string> {
  const child = Bun.spawn(command, { cwd: root, env, stdout: 'pipe', stderr: 'pipe', stdin: 'ignore' })
  const [out, err, status] = await Promise.all([
    new Response(child.stdout).text(),
    new Response(child.stderr).text(),
    child.exited,
  ])
  return status === 0 ? '' : `${out}${err}`.slice(-4000)
}

/** Each additional checker would resolve the shared types again. */
function typeErrors(project: string): Promise<string> {
  return run(
    process.execPath,
    'node_modules/.bin/tsc',
    '-p',
    project,
    '--noEmit',
    '--checkers',
    '1',
    '--pretty',
    'false',
  )
}

test('Biome finds nothing to format or to mend', async () => {
  expect(await run(process.execPath, 'node_modules/.bin/biome', 'ci', '--colors=off', '.')).toBe('')
}, 900_000)

test('the types are right (tsc --noEmit, strict)', async () => {
  expect(await typeErrors('.')).toBe('')
}, 900_000)

test("the page's types are right, which are those of a browser", async () => {
  expect(await typeErrors('agent/feature/operations/dashboard/browser')).toBe('')
}, 900_000)
