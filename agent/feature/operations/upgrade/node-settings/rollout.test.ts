import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { configMapIn, rebootLockName, settingsName } from '../model/settings.ts'
import { Rebooter } from '../reboot/rebooter.ts'
import { simulatedContext } from '../test/simulated-context.ts'
import { healthy } from '../test/stand-in.ts'
import { Applier } from './applier.ts'
import { type Change, changeSettings } from './change.ts'
import { combineSettings } from './combine.ts'
import { type NodeState, nextNode } from './plan.ts'
import { Rollout } from './rollout.ts'
import { flagRules, nodeSettingsName } from './settings.ts'
import { changeStored, readStored } from './stored.ts'

const rules = flagRules([])
let cluster: SimulatedCluster
let folder: string
let nowMs: number
let restarts: number[]
let servers: Server[]

/** Stands in for the supervisor: a trial takes three rounds, and fails with `dht` or while the line is down. */
class Server {
  isLineDown = false
  isVoterOffline = false
  own = new Map<string, { value: string; source: string }>()
  trialRounds = 0
  applier!: Applier
  rollout!: Rollout
  readonly file: string

  constructor(readonly index: number) {
    this.file = join(folder, `${index}.json`)
  }

  async start(): Promise<this> {
    const base = simulatedContext(cluster, this.index)
    const members = () =>
      base.members().map((one) => ({ ...one, isLinked: one.name === base.self || !this.isVoterOffline }))
    const context = { ...base, members, nowMs: () => nowMs }
    this.rollout = new Rollout(context)
    this.applier = new Applier({
      ...context,
      file: this.file,
      started: combineSettings((await readStored(this.file)).applied ?? {}, this.own, rules),
      health: async () => (this.isLineDown ? { ...healthy, quorum: undefined } : healthy),
      assertRestartable() {},
      confirmTurn: (turn) => this.rollout.confirmTurn(turn),
      restart: () => {
        expect(servers.filter(({ trialRounds }) => trialRounds > 0)).toEqual([])
        restarts.push(this.index)
        this.trialRounds = 3
      },
    })
    return this
  }

  async step(): Promise<unknown> {
    if (this.trialRounds > 0) return --this.trialRounds === 0 && this.#endTrial()
    if (this.isLineDown && (await readStored(this.file)).failure?.isConfirmed !== undefined) return
    await this.applier.reconcile()
    if (!this.isLineDown && this.trialRounds === 0) await this.rollout.reconcile()
  }

  async #endTrial(): Promise<void> {
    const trial = (await readStored(this.file)).trial!
    const hasFailed = this.isLineDown || 'dht' in trial.values
    const result = hasFailed ? { failure: { ...trial, reason: 'no quorum' } } : { applied: trial.values }
    await changeStored(this.file, { trial: undefined, ...result })
    await this.start()
  }
}

beforeEach(async () => {
  cluster = await SimulatedCluster.start()
  folder = mkdtempSync(join(tmpdir(), 'skein-settings-'))
  nowMs = 0
  restarts = []
  servers = await Promise.all([0, 1, 2].map((index) => new Server(index).start()))
})
afterEach(async () => {
  await cluster.stop()
  rmSync(folder, { recursive: true })
})

const maps = () => cluster.client.resource(configmaps, 'kube-system')
const lock = () => configMapIn(cluster.api.registry.view(), rebootLockName)?.data
const states = () =>
  servers[2]!.rollout
    .progress()
    .map(({ state }) => state)
    .join()
const warnings = () => servers[2]!.rollout.warnings().map(({ code, subject }) => `${code} ${subject}`)
const change = (given: Partial<Change>) =>
  changeSettings(cluster.client, { set: [], unset: [], ...given }, rules, servers[2]!.rollout.progress())

/** The leader acts first in each round, so that it would win any race. */
async function run(rounds = 30, running = servers, isOver = () => false): Promise<void> {
  for (let round = 0; round < rounds && !isOver(); round++, nowMs += 10_000)
    for (const server of running.toReversed()) await server.step()
}

test('nodes restart one at a time with the leader last, and again when the ConfigMap is deleted', async () => {
  servers[1]!.own.set('max-pods', { value: '70', source: 'flag' })
  await change({ set: ['max-pods=50'] })
  await run()
  expect([restarts, states(), lock()]).toEqual([[0, 2], 'Done,Done,Done', undefined])
  await maps().delete(nodeSettingsName)
  await run()
  expect([restarts, servers.some(({ file }) => existsSync(file))]).toEqual([[0, 2, 0, 2], false])
  expect(JSON.stringify(await cluster.client.resource(nodes).list())).not.toContain('"skein.local/settings"')
})

test('a failure stops the rollout and is remembered, until the command is repeated or the setting is removed', async () => {
  await change({ set: ['dht=none'] })
  await run()
  await servers[0]!.start()
  await run()
  expect([restarts, states(), warnings()]).toEqual([[0], 'Failed,Pending,Pending', ['node-settings-failed node-0']])
  expect((await change({ set: ['dht=none'] })).outcome).toBe('retried')
  await run()
  await change({ unset: ['dht'] })
  await run()
  expect([restarts, states(), warnings(), lock()]).toEqual([[0, 0], 'Done,Done,Done', [], undefined])
})

test('a line that fails during the trial holds the rollout, but not the lock, and is not blamed on the setting', async () => {
  await change({ set: ['max-pods=50'] })
  await run(30, servers, () => restarts.length > 0)
  servers[0]!.isLineDown = true
  await run(110)
  expect([restarts, states(), lock()]).toEqual([[0], 'Failed,Pending,Pending', undefined])
  servers[0]!.isLineDown = false
  await run(40)
  expect([restarts, states()]).toEqual([[0, 0, 1, 2], 'Done,Done,Done'])
})

test('no voter restarts while another is offline, a window is closed or a server reboots', async () => {
  await change({ set: ['max-pods=50'] })
  for (const server of servers) server.isVoterOffline = true
  await run(5)
  await maps().create({ metadata: { name: settingsName }, data: { windows: '* daily 12:00-13:00 UTC' } })
  for (const server of servers) server.isVoterOffline = false
  await run(5)
  await maps().create({ metadata: { name: rebootLockName }, data: { node: 'node-1', step: 'rebooting' } })
  await maps().delete(settingsName)
  await run(5)
  expect([restarts, servers[2]!.rollout.progress()[0]!.message]).toEqual([[], 'waiting for the reboot of node-1'])
})

test('no server reboots during a turn, not even its holder', async () => {
  await change({ set: ['max-pods=50'] })
  await run(30, servers, () => restarts.length > 0)
  await maps().create({ metadata: { name: settingsName }, data: { reboots: 'when-required' } })
  const held = lock()
  const host = {
    isRebootRequired: () => true,
    bootId: () => 'a',
    blocker: async () => undefined,
    reboot: async () => {},
  }
  const rebooters = [0, 1].map(
    (index) => new Rebooter({ ...simulatedContext(cluster, index), nowMs: () => nowMs }, host),
  )
  for (let round = 0; round < 3; round++, nowMs += 60_000) for (const rebooter of rebooters) await rebooter.reconcile()
  expect(lock()).toEqual(held!)
})

test('a node of an earlier release and a node that has not joined are reported, and hold nobody up', async () => {
  await change({ set: ['max-pods=50'] })
  expect((await change({ node: 'later', set: ['max-pods=20'] })).notes).toHaveLength(1)
  await run(30, servers.slice(1))
  expect([restarts, warnings()]).toEqual([
    [1, 2],
    ['node-settings-waiting node-0', 'node-settings-waiting later'],
  ])
})

test('an invalid ConfigMap takes no setting away', async () => {
  await change({ node: 'node-0', set: ['max-pods=50'] })
  await run(12)
  await maps().patch(nodeSettingsName, { data: { nodes: null, node: 'node-0 max-pods=50' } }, { type: 'merge' })
  await run(12)
  expect([restarts, states()]).toEqual([[0], 'Blocked,Blocked,Blocked'])
})

test('edge nodes come last, and their failures stop only edge nodes', () => {
  const node = (name: string, state: NodeState['state']): NodeState => {
    const isEdge = name.startsWith('edge')
    return {
      name,
      state,
      isEdge,
      role: isEdge ? 'learner' : 'leader',
      site: name,
      target: '',
      goal: '',
      isOnline: true,
    }
  }
  const next = (...all: NodeState[]) => nextNode(all)?.name
  expect(next(node('edge-1', 'Staged'), node('edge-2', 'Failed'), node('peer', 'Staged'))).toBe('peer')
  expect(next(node('edge-1', 'Staged'), node('edge-2', 'Failed'), node('peer', 'Done'))).toBeUndefined()
  expect(next(node('edge-1', 'Staged'), node('peer', 'Done'))).toBe('edge-1')
})
