import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decodeMessage } from './codec/message-codec.ts'
import { decodeDatagram } from './proposal/datagram.ts'
import { TestLogs } from './test/member-logs.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-slow-heartbeats-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

/** Three voters and two fed learners, all of which take slow heartbeats. */
async function slowCluster(): Promise<TestLogs> {
  const cluster = new TestLogs(mkdtempSync(join(root, 'logs-')), ['1', '2', '3'])
  cluster.network.reportsLinks = true
  await cluster.all()
  for (const id of ['4', '5']) await cluster.join(id)
  await cluster.changeVoters(['1', '2', '3'])
  for (const id of ['4', '5']) await cluster.fed(id)
  return cluster
}

test('a pulse reaches fed learners as identical routine datagrams, and so do their responses', async () => {
  const cluster = await slowCluster()
  const routine = new Map<string, { type: string; bytes: string }>()
  cluster.network.observe = (from, to, bytes, isRoutine) => {
    const datagram = decodeDatagram(bytes)
    if (!isRoutine || datagram.kind !== 'raft') return
    const { type } = decodeMessage(datagram.message, from, to)
    routine.set(type === 'feed' ? `to ${to}` : `from ${from}`, { type, bytes: Buffer.from(bytes).toHex() })
  }
  for (const id of cluster.ids) await cluster.caughtUp(id)
  while (!['to 4', 'to 5', 'from 4', 'from 5'].every((key) => routine.has(key))) {
    routine.clear()
    for (const log of cluster.logs.values()) log.pulse()
    await Bun.sleep(50)
  }
  expect(routine.get('to 4')).toEqual(routine.get('to 5')!)
  expect(routine.get('from 4')).toEqual({ ...routine.get('from 5')!, type: 'fed' })
  await cluster.close()
}, 120_000)

test("a learner's write makes the voters replace a leader that has gone silent", async () => {
  const cluster = await slowCluster()
  const leader = await cluster.leader()
  const alarms = new Set<string>()
  cluster.network.observe = (from, to, bytes) => {
    const datagram = decodeDatagram(bytes)
    if (datagram.kind === 'raft' && decodeMessage(datagram.message, from, to).type === 'alarm') alarms.add(from)
  }
  cluster.network.silence(leader)
  await cluster.logs.get('4')!.propose(Buffer.from('after the power cut'))
  expect(alarms).toContain('4')
  expect(cluster.logs.get('4')!.leadership.leader).not.toBe(leader)
  cluster.network.heal(leader)
  expect(await cluster.caughtUp(leader)).toContain('after the power cut')
  await cluster.close()
}, 120_000)
