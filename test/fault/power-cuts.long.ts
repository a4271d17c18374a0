/** Three voters lose power, and their unflushed writes, while clients use the API of each. SEED repeats the order of the cuts. */
import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { checkLinearizable } from '../../mesh/raft/test/simulator/linearizability.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { Random } from '../random/random.ts'
import { AgentLab } from './agent-lab.ts'
import { Clients } from './clients.ts'
import { showKey } from './consensus-scenarios.ts'

const seed = Number(process.env.SEED ?? Math.floor(Math.random() * 1e6))
const rounds = Number(process.env.ROUNDS ?? 3)
const burstSize = 24
const cuts = ['leader', 'follower', 'all'] as const

/** Adds the name of each acknowledged ConfigMap to `created`. */
function startCreating({ host, kubeconfig, name }: Server, created: string[]): Bun.Subprocess {
  const program = join(import.meta.dir, '../lab/burst-writer.ts')
  const writer = Bun.spawn(host.command([process.execPath, program, kubeconfig, name, `${burstSize}`]))
  void (async () => {
    let rest = ''
    for await (const text of writer.stdout.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split('\n')
      rest = lines.pop()!
      created.push(...lines)
    }
  })()
  return writer
}

async function logAppends(server: Server): Promise<number> {
  const metrics = await server.kubectl(['get', '--raw', '/metrics'])
  return Number(/^skein_log_append_seconds_count\S* (\d+)/m.exec(metrics)![1])
}

test(`seed ${seed}: the API stays linearizable, and keeps every acknowledged create`, async () => {
  const random = new Random(seed)
  const lab = await AgentLab.open('power', [{}, {}, {}])
  const created: string[] = []
  const writers = lab.nodes.map(({ server }) => startCreating(server, created))
  const clients = new Clients(lab.nodes, 9, true)
  const untilWritten = async (creates: number): Promise<void> => {
    const total = created.length + creates
    await clients.nextWrite()
    await until('ConfigMaps are created', () => created.length >= total)
  }
  const leader = async () => {
    const found = await lab.settled()
    return lab.nodes.find((node) => node === found)!
  }
  try {
    const { server: first } = await leader()
    const [createsBefore, appendsBefore] = [created.length, await logAppends(first)]
    await untilWritten(500)
    const appends = (await logAppends(first)) - appendsBefore
    const createsPerAppend = (created.length - createsBefore) / appends
    // Otherwise the cuts would not test group commit.
    expect(createsPerAppend).toBeGreaterThan(1)

    const plan = Array.from({ length: rounds }, () => random.sample(cuts, cuts.length)).flat()
    for (const cut of plan) {
      const leading = await leader()
      const follower = random.pick(lab.nodes.filter((node) => node !== leading))
      const victims = { leader: [leading], follower: [follower], all: lab.nodes }[cut]
      await untilWritten(random.integer(100, 500))
      // Otherwise the last server would run on while the first is being cut.
      for (const node of victims) node.suspend()
      await Promise.all(victims.map((node) => node.cutPower()))
      if (cut !== 'all') await untilWritten(100)
      // After a blackout, the voters that boot first must have every acknowledged write without the former leader.
      for (const node of victims) if (node !== leading) await node.start()
      if (cut === 'all') await untilWritten(100)
      if (victims.includes(leading)) await leading.start()
      console.log(`${cut}: ${clients.history.length} operations and ${created.length} creates so far`)
    }
    await lab.settled()
    await untilWritten(100)
    for (const writer of writers) writer.kill('SIGKILL')
    await clients.stop()

    const acknowledged = [...created]
    for (const node of lab.nodes) {
      for (const key of clients.keys) await until(`${key} is read`, () => clients.read(node, key))
      const { entries } = await node.ask<{ entries: [string][] }>('state')
      const stored = new Set(entries.map(([name]) => name))
      expect(acknowledged.filter((name) => !stored.has(name))).toEqual([])
    }
    const { history, refused } = clients
    const unknown = history.filter(({ returnMs }) => returnMs === Number.POSITIVE_INFINITY).length
    console.log(
      `${plan.length} cuts, ${history.length} operations (${clients.acknowledged} acknowledged writes, ${unknown} of unknown ` +
        `outcome), ${refused.size} refused writes, ${acknowledged.length} creates, ${createsPerAppend.toFixed(1)} per append`,
    )
    const checked = checkLinearizable(history)
    if (checked.key !== undefined) showKey(clients, checked.key)
    expect(checked).toEqual({ verdict: 'linearizable' })
  } finally {
    for (const writer of writers) writer.kill('SIGKILL')
    await clients.stop()
    await lab.close()
  }
}, 1_200_000)
