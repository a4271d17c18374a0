import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { StopRequested } from '../../../framework/command/signal.ts'
import { RestartRequested } from '../upgrade/index.ts'
import { causeOfStop, endingOf } from './agent-run.ts'
import { watchAgent } from './agent-watch.ts'
import { evidenceNodes } from './test/nodes.ts'

const run = { id: 'one', bootId: 'boot', pid: 42, uptimeSeconds: 100 }
const kill = (seconds: number, pid: number): string =>
  `[  ${seconds}.000000] Out of memory: Killed process ${pid} (skein) total-vm:9kB`

test.each([
  ['power', 'other', kill(150, 42), 90_000],
  ['oom', 'boot', kill(150, 42), 40_000],
  ['killed', 'boot', `${kill(50, 42)}\n${kill(150, 421)}`, 90_000],
])('an end that the agent could not record: %s', async (cause, bootId, kernelLog, atMs) => {
  const current = { ...run, bootId, uptimeSeconds: 200 }
  expect(await endingOf(run, current, 90_000, async () => kernelLog)).toMatchObject({ cause, atMs })
})

test.each([
  ['stopped', new StopRequested(), 'running\n'],
  ['shutdown', new StopRequested(), 'stopping\n'],
  ['restarted', new RestartRequested(), ''],
  ['failed', new Error('disk'), ''],
] as const)('a stop: %s', async (cause, reason, state) => {
  expect(await causeOfStop(reason, async () => state)).toBe(cause)
})

test.each(['throw new Error("boom")', 'Promise.reject(new Error("boom"))'])(
  'the next run reports a crash by %s with its last lines',
  async (crash) => {
    await using t = await evidenceNodes()
    const file = join(t.directory, 'run.json')
    const script = `
    require('../../../node/repair/crash-loop.ts').trackCrashes('${file}.count')
    await require('./agent-watch.ts').watchAgent('${file}', {}, Date.now, new AbortController().signal)
    require('../../../framework/logging/logging.ts').openLogger({ level: 'info', format: 'json' }).warn('last words')
    setTimeout(() => { ${crash} })`
    expect(await Bun.spawn([process.execPath, '-e', script], { cwd: import.meta.dir, stderr: 'ignore' }).exited).toBe(1)
    const finish = await watchAgent(file, t.node('s3').exchange, Date.now, AbortSignal.abort(new RestartRequested()))
    await finish()
    const { evidence } = await t.node('s1').exchange.find({ node: 's3' })
    expect(evidence.map(({ cause }) => cause)).toEqual(['restarted', 'crashed'])
    expect(evidence[1]!.lines!.join('\n')).toMatch(/last words\nError: boom\n +at /)
  },
)
