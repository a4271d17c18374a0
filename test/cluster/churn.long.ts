import { afterAll, expect, test } from 'bun:test'
import { run } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { applicationsAtOnce, atOnce, churnApplications, churnPods, startNode } from './churn.ts'

const rounds = 3

const lab = await Lab.forTest('churn')
afterAll(() => lab.close(), 900_000)

/** Without the history's tables, each of which is open for as long as it is kept. */
async function openFiles({ pid }: Server): Promise<string[]> {
  const { stdout } = await run(['find', `/proc/${pid}/fd`, '-type', 'l', '!', '-lname', '*.table', '-printf', '%l\\n'])
  return stdout.trim().split('\n')
}

test('pods and applications that come and go leave nothing on the machine, and no open file in the agent', async () => {
  const server = await startNode(lab)
  const play = async (round: number) => {
    await churnPods(server, round * atOnce)
    await churnApplications(server, round * applicationsAtOnce)
  }
  await play(0)
  const before = await openFiles(server)
  expect(before.length).toBeGreaterThan(1)
  for (let round = 1; round < rounds; round++) await play(round)
  // One leaked file for each application would be twice this margin.
  const limit = before.length + applicationsAtOnce
  await until('the files are closed', async () => (await openFiles(server)).length < limit).catch(async (cause) => {
    throw new Error(`open before: ${before.sort()}\nopen now: ${(await openFiles(server)).sort()}`, { cause })
  })
}, 3600_000)
