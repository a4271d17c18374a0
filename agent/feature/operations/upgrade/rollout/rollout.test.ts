/** The real API, leader, upgraders and supervisor, with shell scripts as executables. */

import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSigningKey, signRelease } from '../../../../../test/fixtures/signed-release.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import { release } from '../../../../framework/release.ts'
import { readRelease } from '../command/source.ts'
import { upgradeName, upgrades } from '../shared/kind.ts'
import { titleOf } from '../shared/title.ts'
import { changeState, readState } from '../switch/state.ts'
import { runTrial } from '../switch/supervisor.ts'
import { simulatedContext } from '../test/simulated-context.ts'
import { script, standIn } from '../test/stand-in.ts'
import { FileServer } from '../transfer/delta.ts'
import { changeTrust, overviewOf, startUpgrade, steerUpgrade } from './admin.ts'
import { type Context, upgradeIn } from './context.ts'
import { leadRollout } from './leader.ts'
import { findTrialSkew } from './skew-check.ts'
import { Upgrader, type UpgraderOptions } from './upgrader.ts'

setDefaultTimeout(60_000)
const [old, next] = [script('good'), script('good')]
const all = [0, 1, 2]
let cluster: SimulatedCluster
let context: Context
let root: string
let events: string[]

const at = (index: number, name = '') => join(root, `node-${index}`, name)
const installed = () => all.map((index) => (readFileSync(at(index, 'skein'), 'utf8') === old ? 'old' : 'new')).join(' ')
const lead = () => leadRollout(context, async () => String(events.push('snapshot')))()

beforeEach(async () => {
  cluster = await SimulatedCluster.start()
  context = simulatedContext(cluster, 2)
  root = mkdtempSync(join(tmpdir(), 'skein-rollout-'))
  events = []
  for (const index of all) {
    mkdirSync(at(index))
    writeFileSync(at(index, 'skein'), old)
  }
  await changeTrust(context, { add: createSigningKey(join(root, 'key')) })
})
afterEach(async () => {
  await cluster.stop()
  rmSync(root, { recursive: true })
})

async function sign(text: string, { version = '99.0.0', target = 'linux-x64', source = root } = {}) {
  writeFileSync(join(root, 'skein'), text)
  const files = [{ name: 'skein', kind: 'executable', target }]
  await signRelease({ folder: root, keyFile: join(root, 'key'), version, commit: 'test', files })
  return readRelease(source)
}

async function start(...args: Parameters<typeof sign>): Promise<void> {
  const { directory, ...spec } = await sign(...args)
  await startUpgrade(context, dataDirectoryAt(at(2)), { spec, directory })
}

function upgraderOf(index: number, changes?: Partial<UpgraderOptions>): Upgrader {
  const supervisor = standIn(at(index))
  return new Upgrader({
    ...supervisor,
    ...simulatedContext(cluster, index),
    running: supervisor.installed,
    release: { version: '1.0.0', commit: 'test', target: 'linux-x64' },
    askPeer: (name) =>
      async function* (request) {
        yield await new FileServer(join(root, name, 'upgrade')).respond(request)
      },
    nowMs: () => Date.now() + 60_000,
    mayDownload: async () => true,
    holdLevel() {},
    restart: () => events.push(`${index}`),
    ...changes,
  })
}

/** A new Upgrader for each step, as if the node had crashed in between. */
async function step(index: number, changes?: Partial<UpgraderOptions>): Promise<void> {
  await upgraderOf(index, changes).reconcile()
  const supervisor = standIn(at(index))
  const { trial } = await readState(supervisor.folder)
  if (trial) await runTrial({ ...trial, settleMs: 0 }, supervisor)
}

async function run(rounds = 30): Promise<string | undefined> {
  for (const index of all) await step(index)
  await lead()
  const { phase } = upgradeIn(context.view)!.status!
  return phase === 'Progressing' && rounds > 1 ? run(rounds - 1) : phase
}

test('an upgrade can be rolled back until it is confirmed', async () => {
  await start(next)
  await expect(steerUpgrade(context, 'confirm')).rejects.toThrow('only a finished')
  expect([await run(), installed(), events.join(' ')]).toEqual(['Upgraded', 'new new new', 'snapshot 0 1 2'])
  await steerUpgrade(context, 'rollback')
  await run(1)
  const title = () => titleOf(overviewOf(context, upgradeIn(context.view)!))
  expect(title()).toBe('Rolling back from 99.0.0')
  expect(upgradeIn(context.view)!.status!.message).toStartWith('rolling back: ')
  expect([await run(), installed(), title()]).toEqual(['RolledBack', 'old old old', 'Rollback to 1.0.0 from 99.0.0'])
  await start(next)
  await run()
  expect(events.filter((event) => event === 'snapshot')).toHaveLength(2)
  await steerUpgrade(context, 'confirm')
  await step(0, { holdLevel: (level) => events.push(`level ${level}`) })
  expect([await run(), installed()]).toEqual(['Confirmed', 'new new new'])
  await expect(steerUpgrade(context, 'rollback')).rejects.toThrow('is confirmed')
  expect([events.at(-1), readdirSync(at(0, 'upgrade')).length]).toEqual(['level undefined', 2])
})

test('a node refuses a rollback to a release that could not open its data, but not to one of its own level', async () => {
  await start(next)
  await run()
  await steerUpgrade(context, 'rollback')
  const rollbackObstacle = async () => 'it has a new mirror'
  const report = () => upgradeIn(context.view)!.status!.nodes!['node-0']
  await step(0, { rollbackObstacle })
  expect(report()?.phase).toBe('Staged')
  const { previous } = await readState(at(0, 'upgrade'))
  await changeState(at(0, 'upgrade'), { previous: { ...previous!, featureLevel: previous!.featureLevel - 1 } })
  await step(0, { rollbackObstacle })
  await lead()
  expect(upgradeIn(context.view)!.status!.message).toEndWith('it has a new mirror')
  await start(next)
  expect([await run(), installed()]).toEqual(['Upgraded', 'new new new'])
})

test('an upgrade is final once it is confirmed, but not for a release that was installed by hand afterwards', async () => {
  await start(next)
  await run()
  expect(await upgraderOf(0).isFinal()).toBe(false)
  await steerUpgrade(context, 'confirm')
  await run()
  expect(await upgraderOf(0).isFinal()).toBe(true)
  writeFileSync(at(0, 'skein'), script('good'))
  expect(await upgraderOf(0).isFinal()).toBe(false)
})

test('a bad release stops at the canary, which tries again only when resumed', async () => {
  await start(script('exits'))
  expect([await run(), await run(), events.join(' ')]).toEqual(['Failed', 'Failed', 'snapshot 0'])
  await steerUpgrade(context, 'resume')
  expect([await run(), installed(), events.join(' ')]).toEqual(['Failed', 'old old old', 'snapshot 0 0'])
  await cluster.client.resource(upgrades).delete(upgradeName)
  let nowMs = 0
  const upgrader = upgraderOf(0, { nowMs: () => nowMs })
  nowMs += (await upgrader.reconcile()) ?? 0
  await upgrader.reconcile()
  expect(readdirSync(at(0, 'upgrade'))).toEqual(['state.json'])
})

test('one node downloads from the URL, and a wrong file is not downloaded again', async () => {
  const paths: string[] = []
  await using web = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    fetch({ url }) {
      paths.push(new URL(url).pathname)
      return new Response(Bun.file(join(root, paths.at(-1)!)))
    },
  })
  await start(next, { source: `${web.url}release.json` })
  // The command has read the manifest.
  paths.length = 0
  writeFileSync(join(root, 'skein'), old)
  expect([await run(), await run(), paths.splice(0)]).toEqual(['Failed', 'Failed', ['/skein']])
  writeFileSync(join(root, 'skein'), next)
  await steerUpgrade(context, 'resume')
  expect([await run(), paths]).toEqual(['Upgraded', ['/skein']])
})

test('a node with the turn does not restart if it is newer, after a pause, or after the key is removed', async () => {
  await start(next)
  while (!upgradeIn(context.view)?.status?.turn) await run(1)
  await step(0, { release: { version: '100.0.0', commit: 'test', target: 'linux-x64' } })
  const pauseMeanwhile = () => steerUpgrade(context, 'pause').then(context.health)
  await step(0, { health: pauseMeanwhile })
  await steerUpgrade(context, 'resume')
  await changeTrust(context, { remove: (await changeTrust(context, {}))[0] })
  await expect(step(0)).rejects.toThrow('not trusted')
  expect([events, upgradeIn(context.view)?.status?.nodes?.['node-0']?.phase]).toEqual([['snapshot'], 'Blocked'])
})

test('a restored snapshot does not continue the upgrade', async () => {
  await start(next)
  await lead()
  context.logGeneration++
  expect([await run(), installed()]).toEqual(['Paused', 'old old old'])
  await steerUpgrade(context, 'resume')
  expect(await run()).toBe('Upgraded')
})

test('a node does not restart right after another', async () => {
  await start(next)
  while (upgradeIn(context.view)?.status?.turn?.node !== 'node-1') await run(1)
  await step(1, { nowMs: () => Date.parse(upgradeIn(context.view)!.status!.turn!.since) })
  expect(installed()).toBe('new old old')
})

test('a downgraded node is upgraded again, but not endlessly', async () => {
  await start(next)
  for (const phase of ['Upgraded', 'Upgraded', 'Upgraded', 'Failed']) {
    writeFileSync(at(0, 'skein'), old)
    expect(await run()).toBe(phase)
  }
})

test('unsuitable releases are refused', async () => {
  await expect(start(next, { version: '0.0.1' })).rejects.toThrow('is older')
  await expect(start(next, { target: 'linux-arm64' })).rejects.toThrow('no executable for linux-x64')
  await expect(readRelease(at(0))).rejects.toThrow('has no release.json')
  await start(next)
  await expect(start(script('good'))).rejects.toThrow('in progress')
})

const stored = () => upgradeIn(context.view)!

test('the command, the nodes and the candidate refuse to skip a release', async () => {
  await expect(start(next, { version: release.version.replace(/\..*/, '.99.0') })).rejects.toThrow('skips a release')
  await start(next, { version: '1.2.0' })
  expect([await run(), events, readdirSync(at(0, 'upgrade'))]).toEqual(['Failed', [], ['state.json']])
  expect(stored().status!.message).toEndWith('upgrade the cluster to 1.1 first')
  const onTrial = (goal = stored().status!.goal!) => findTrialSkew(context, goal, async () => {})
  expect([await onTrial(), await onTrial('catch-up/1')]).toEqual([expect.stringContaining('1.1 first'), undefined])
  await steerUpgrade(context, 'rollback')
  expect([await run(), await onTrial()]).toEqual(['RolledBack', undefined])
})

test.each(['confirm', 'rollback', 'abort'])(
  '%s does not apply to the next release that GitOps writes',
  async (action) => {
    await start(next)
    await run()
    await steerUpgrade(context, action)
    await run()
    const { directory: _, ...spec } = await sign(action === 'rollback' ? old : next, { version: '99.0.1' })
    await cluster.client.resource(upgrades).patch(upgradeName, { spec }, { type: 'merge' })
    await expect(steerUpgrade(context, 'confirm')).rejects.toThrow('only a finished')
    await lead()
    expect(await run()).toBe('Upgraded')
  },
)

test('the next upgrade ends the hold on the feature level before any node restarts', async () => {
  await start(next)
  await run()
  await start(script('good'), { version: '99.0.1' })
  const held: unknown[] = []
  await step(1, { holdLevel: (level) => held.push(level) })
  expect([held, (await readState(at(1, 'upgrade'))).previous]).toEqual([[undefined], undefined])
})

test('an Upgrade that is deleted and created again can be rolled back', async () => {
  await start(next)
  await run()
  await cluster.client.resource(upgrades).delete(upgradeName)
  for (const index of all) await step(index)
  await start(next)
  await steerUpgrade(context, 'rollback')
  expect([await run(), installed()]).toEqual(['RolledBack', 'old old old'])
})

test('a repeated command does not repeat a failed trial', async () => {
  const { directory, ...spec } = await sign(script('exits'))
  const command = () => startUpgrade(context, dataDirectoryAt(at(2)), { spec, directory })
  await Promise.all([command(), command()])
  while (!events.includes('0')) await run(1)
  await command()
  expect([await run(), events.join(' ')]).toEqual(['Failed', 'snapshot 0'])
})

test('a download stops and waits outside the transfer hours', async () => {
  await start(next)
  await step(2)
  let asked = 0
  const mayDownload = async () => asked++ === 0
  await step(0, { mayDownload })
  await step(0, { mayDownload })
  expect(stored().status!.nodes!['node-0']!.message).toContain('transfer hours')
  expect(await run()).toBe('Upgraded')
})

test('a node that still counts as offline does not download, because its neighbours would ignore its claim', async () => {
  await start(next)
  await step(2)
  await step(0, { members: () => context.members().map((each) => ({ ...each, isLinked: each.name !== 'node-0' })) })
  expect(stored().status!.nodes!['node-0']!.phase).toBe('Pending')
})

test('an upgrade waits up to an hour for the standby, and a rollback does not wait', async () => {
  await start(next)
  while (!upgradeIn(context.view)?.status?.turn) await run(1)
  let minutes = 0
  const standbyObstacle = async () => `${minutes} behind`
  const upgrader = upgraderOf(0, { standbyObstacle, nowMs: () => minutes * 60_000 })
  for (minutes of [0, 59, 60, 61]) {
    await upgrader.reconcile()
    await lead()
    expect(upgradeIn(context.view)!.status!.message).toEndWith(
      minutes < 60 ? 'because 0 behind' : 'node-0 is restarting',
    )
  }
  await runTrial({ ...(await readState(at(0, 'upgrade'))).trial!, settleMs: 0 }, standIn(at(0)))
  await steerUpgrade(context, 'rollback')
  await run(1)
  await step(0, { standbyObstacle })
  expect([events.join(' '), installed()]).toEqual(['snapshot 0 0', 'old old old'])
})
