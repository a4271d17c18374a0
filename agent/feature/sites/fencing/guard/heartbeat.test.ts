import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AgentSample, isHung, nextStall, type Stall } from './agent-stall.ts'
import { GuardFiles } from './files.ts'
import { HeartbeatWatch } from './heartbeat.ts'

test.each<[string, number, (tick: number) => Partial<AgentSample>]>([
  ['stands still', 30, () => ({})],
  ['is slow', -1, (tick) => ({ beat: Math.floor(tick / 29) })],
  ['is paging', 120, (tick) => ({ majorFaults: tick })],
  ['was paused with its host', 31, (tick) => ({ atMs: tick * 1000 + (tick > 5 ? 600_000 : 0) })],
  ['is starved together with its guard', -1, (tick) => ({ atMs: tick * 3000 })],
])('an agent that %s counts as hung at tick %d', (_, expected, sampleAt) => {
  let stall: Stall | undefined
  const first = Array.from({ length: 200 }).findIndex((_, tick) => {
    stall = nextStall(stall, { atMs: tick * 1000, beat: 0, majorFaults: 0, ...sampleAt(tick) })
    return isHung(stall)
  })
  expect(first).toBe(expected)
})

const hang = "console.log('ready'); Bun.sleepSync(120_000)"

test.each([
  ['hangs', true, hang],
  ['is stopping', false, `stop(); ${hang}`],
  ['has another file under the same descriptor', false, `stop(); require('fs').openSync('/dev/null'); ${hang}`],
  [
    'has executed another program',
    false,
    "process.execve('/bin/sh', ['sh', '-c', 'echo; exec sleep 120'], process.env)",
  ],
])('a process that sent heartbeats and %s is killed: %p', async (_, isKilled, rest) => {
  using cleanUp = new DisposableStack()
  const files = new GuardFiles(mkdtempSync(join(tmpdir(), 'skein-heartbeat-')))
  cleanUp.defer(() => rmSync(files.directory, { recursive: true }))
  const begin = `const stop = require('./heartbeat.ts').startHeartbeats(${JSON.stringify({ heartbeatPath: files.heartbeatPath })})`
  await using child = Bun.spawn([process.execPath, '-e', `${begin}; ${rest}`], { cwd: import.meta.dir })
  await child.stdout.getReader().read()
  const watch = new HeartbeatWatch(files)
  for (let second = 0; second < 50; second++) watch.killIfHung(second * 1000)
  child.kill('SIGTERM')
  await child.exited
  expect(child.signalCode).toBe(isKilled ? 'SIGKILL' : 'SIGTERM')
  expect([files.takeKill()?.pid, files.takeKill()]).toEqual([isKilled ? child.pid : undefined, undefined])
})
