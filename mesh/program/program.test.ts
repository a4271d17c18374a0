import { expect, spyOn, test } from 'bun:test'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as priority from '../thread/priority.ts'
import { runProgram, streamProgram, tryProgram } from './program.ts'

const shell = (script: string): string[] => ['sh', '-c', script]

async function* endless(): AsyncGenerator<string> {
  for (;;) yield 'x'.repeat(65_536)
}

test("a failure has the program's message or its outcome, and never its arguments", async () => {
  expect(await runProgram(['cat'], { input: 'text' })).toBe('text')
  await expect(runProgram(shell('echo bad >&2; echo disk >&2; exit 1'))).rejects.toThrow(/^bad disk$/)
  await expect(runProgram(shell('exit 3 # secret'))).rejects.toThrow(/^sh exited with status 3$/)
  await expect(runProgram(shell('kill $$'))).rejects.toThrow('sh was terminated by SIGTERM')
  await expect(tryProgram(['/no/such/program'])).rejects.toMatchObject({ code: 'ENOENT' })
})

test('too much output is a failure, also if the program succeeded', async () => {
  expect(await runProgram(['echo', 'abc'], { maxOutputBytes: 4 })).toBe('abc\n')
  await expect(runProgram(['echo', 'abcd'], { maxOutputBytes: 4 })).rejects.toThrow('printed more than 4 bytes')
  expect(await tryProgram(['yes'], { maxOutputBytes: 4 })).toMatchObject({ exceeded: 'output', stdout: 'y\ny\n' })
  const { exitCode, stderr } = await tryProgram(shell('head -c 5000000 /dev/zero >&2'))
  expect([exitCode, stderr.length]).toEqual([0, 4 << 20])
})

test('the deadline ends a program that ignores SIGTERM, and its children', async () => {
  const file = join(mkdtempSync(join(tmpdir(), 'skein-program-')), 'pid')
  const command = shell(`trap '' TERM; sleep 600 & echo $! >${file}; wait`)
  while (!existsSync(file))
    await expect(runProgram(command, { timeoutMs: 300, forks: true })).rejects.toThrow('did not finish within 0.3 s')
  const commandLine = `/proc/${Number(readFileSync(file, 'utf8'))}/cmdline`
  while ((await tryProgram(['cat', commandLine])).stdout) await Bun.sleep(10)
  rmSync(join(file, '..'), { recursive: true })
})

test('streamed input ends with the program, and the program with a failed input', async () => {
  await expect(runProgram(shell('echo full >&2; exit 1'), { input: endless() })).rejects.toThrow('full')
  async function* broken(): AsyncGenerator<string> {
    yield 'half'
    throw new Error('link lost')
  }
  await expect(runProgram(['cat'], { input: broken() })).rejects.toThrow('link lost')
})

test("an abort rejects with the signal's reason", async () => {
  const controller = new AbortController()
  const running = tryProgram(['sleep', '600'], { signal: controller.signal })
  controller.abort(new Error('stopping'))
  await expect(running).rejects.toThrow('stopping')
})

test('a stream reports a late failure, and leaves no process if its reader stops', async () => {
  await expect(Array.fromAsync(streamProgram(shell('echo data; exit 2')))).rejects.toThrow('status 2')
  const stream = streamProgram(shell('echo $$; exec sleep 600'))
  const path = `/proc/${Number(Buffer.from((await stream.next()).value).toString())}`
  expect(existsSync(path)).toBe(true)
  await stream.return(undefined)
  expect(existsSync(path)).toBe(false)
})

test("only an urgent program keeps the agent's priority", async () => {
  using lowered = spyOn(priority, 'withUsualPriority')
  await runProgram(['true'], { isUrgent: true })
  expect(lowered).toHaveBeenCalledTimes(0)
  await runProgram(['true'])
  await Array.fromAsync(streamProgram(['true']))
  expect(lowered).toHaveBeenCalledTimes(2)
})
