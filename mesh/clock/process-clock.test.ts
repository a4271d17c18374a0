import { expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { processClockMs } from './process-clock.ts'

const source = `
import { processClockMs } from ${JSON.stringify(join(import.meta.dir, 'process-clock.ts'))}
self.onmessage = () => postMessage(processClockMs())
postMessage('ready')
`

test('a thread that starts later has the same time', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-threads-clock-'))
  const file = join(directory, 'thread.ts')
  writeFileSync(file, source)
  const thread = new Worker(file)
  const next = () =>
    new Promise<unknown>((resolve) => thread.addEventListener('message', ({ data }) => resolve(data), { once: true }))
  await next()
  const answer = next()
  const beforeMs = processClockMs()
  thread.postMessage('')
  const theirMs = (await answer) as number
  expect(theirMs).toBeGreaterThan(beforeMs - 1)
  expect(theirMs).toBeLessThan(processClockMs() + 1)
  thread.terminate()
  rmSync(directory, { recursive: true })
})

test('it does not depend on the date', () => {
  const uptimeMs = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]) * 1000
  expect(processClockMs()).toBeLessThan(uptimeMs + 60_000)
})
