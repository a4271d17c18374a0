import { expect, mock, spyOn, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inFakeTime } from '../../../../mesh/branch/test/fake-time.ts'
import { sleep } from '../../../../mesh/branch/test/sleep.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { ToySite } from '../../../../mesh/site-log/test/toy-site.ts'
import { challengeEveryMs, guardHangsAfterMs } from '../../../control/object/failover-timing.ts'
import type { Reconciler } from '../../../framework/reconciler.ts'
import { startRunnables } from '../../../framework/runnable.ts'
import { PodGates } from '../../../framework/state/pod-gates.ts'
import { StoreError } from '../../../framework/state/site-logs.ts'
import { MemorySiteLogs } from '../../../framework/test/memory-site-logs.ts'
import { GuardFiles } from './guard/files.ts'
import { GuardLauncher } from './guard/launcher.ts'
import { confirm } from './protocol/confirmation.ts'
import { Fencer } from './protocol/fencer.ts'
import { start } from './start.ts'

test('a takeover ends the wait for booting neighbours, but a takeover before the boot does not', () =>
  inFakeTime(1, async () => {
    const site = new ToySite(1)
    await site.found()
    const own = site.nodes[0]!.log!
    await own.takeOver()
    const endBootWait = mock()
    const { runnables } = await start({
      neighbours: { endBootWait },
      cluster: { membership: {} },
      options: { worker: { cgroupRoot: '/lab' } },
      assignment: { nodeName: 'a' },
      directory: { worker: '/nonexistent' },
      localApi: { registry: { view: () => ({}) } },
      siteLogs: { own, of: () => own, onChange: () => () => {} },
      podGates: new PodGates(),
      log: silentLogger,
    } as never)
    const { reconciler: reporter } = runnables!.at(-1) as { reconciler: Reconciler }
    await reporter.runNow()
    expect(endBootWait).not.toHaveBeenCalled()
    await own.takeOver()
    await sleep(5000)
    expect(endBootWait).toHaveBeenCalled()
  }))

/** Runs the feature on the site's leader `a`, with main's objects by `RESOURCE/NAME`. Its guard is never started. */
async function startOn(records: object, banned: object[] = []) {
  const cleanUp = new AsyncDisposableStack()
  const [siteLogs, podGates] = [new MemorySiteLogs('shop', 'a'), new PodGates()]
  await siteLogs.of('shop')!.commit(Object.entries(records).map(([key, value]) => ({ key, value, version: 0 })))
  const files = new GuardFiles(mkdtempSync(join(tmpdir(), 'skein-fencing-')))
  cleanUp.defer(() => rmSync(files.directory, { recursive: true }))
  files.writeOrder({ pods: [], confirmedMs: 0, banned: banned as never })
  cleanUp.use(spyOn(GuardFiles, 'of').mockReturnValue(files))
  const [objects, members, refresh] = [
    new Map<string, object>(),
    new Set<string>(),
    mock(async (): Promise<unknown> => 0),
  ]
  const get = ({ resource }: { resource: string }, _: string, name: string) => {
    const object = objects.get(`${resource}/${name}`)
    return object && { object }
  }
  const neighbours = { status: [], silenceOf: (): unknown => undefined }
  const started = await start({
    neighbours,
    cluster: { membership: { nodeNamed: (name: string) => members.has(name) } },
    options: { worker: { cgroupRoot: '/lab' } },
    assignment: { nodeName: 'a' },
    localApi: { registry: { view: () => ({ get, list: () => [] }), refresh } },
    siteLogs,
    podGates,
    log: silentLogger,
  } as never)
  cleanUp.defer(await startRunnables(started.runnables!, undefined, started.stop))
  return Object.assign(cleanUp, { started, files, neighbours, siteLogs, podGates, objects, members, refresh })
}

const fenced = { 'guards/b': { hosts: { a: '192.168.7.2' } }, 'fences/b': { isComplete: true } }
const silence = () => ({ fromMs: 0, toMs: 0 })

test.each<string>(['pod', 'volume', 'member', 'newer Node'])(
  'a server keeps its guard and fence while it has a %s',
  (reason) =>
    inFakeTime(1, async () => {
      const held =
        { pod: { 'pods/retail/db-0': { node: 'b' } }, volume: { 'volumes/data': { status: { primary: 'b' } } } }[
          reason
        ] ?? {}
      await using node = await startOn({ ...fenced, ...held })
      const { siteLogs, members, objects, refresh } = node
      const { own, records } = siteLogs
      const client = siteLogs.of('shop')!
      if (reason === 'member') members.add('b')
      if (reason === 'newer Node') refresh.mockImplementationOnce(async () => objects.set('nodes/b', {}))
      await sleep(5000)
      expect(Object.keys(fenced).every((key) => records.get(key))).toBe(true)
      members.clear()
      objects.clear()
      await client.commit(Object.keys(held).map((key) => ({ key, version: 1, value: null })))
      await sleep(5000)
      expect(records.list().map(({ key }) => key)).toEqual(['guards/a'])

      // A new server of the same name can be fenced, but only after the whole wait.
      members.add('b')
      const successor = {
        name: 'b',
        frozen: [],
        uptimeMs: () => 0,
        pods: () => [],
        hosts: () => fenced['guards/b'].hosts,
        grants: () => ({}),
        instruct() {},
      }
      await confirm(successor as never, { own, client })
      expect(new Fencer('a').changes(own, silence, 0, { silenceOf: silence })).toMatchObject([
        { key: 'fences/b', value: { isComplete: false } },
      ])
    }),
)

test.each(['is wanted', 'was replaced', 'is of a Job'])('a banned pod of an unbound namespace that %s', (fate) =>
  inFakeTime(1, async () => {
    await using node = await startOn({}, [{ uid: 'first', name: 'retail/db', isExclusiveJob: fate === 'is of a Job' }])
    const { podGates, objects, refresh } = node
    const pod = { metadata: { namespace: 'retail', name: 'db', uid: 'first' } }
    const [local, kill, wakeHeld] = [{ ...pod.metadata, pod, isRunning: true }, mock(), mock()]
    podGates.worker = { localPods: () => [local], freezerOf: () => '', kill, wakeHeld }
    objects.set('pods/db', pod)
    refresh.mockImplementation(() => Promise.reject(new StoreError('NoQuorum', 'cut off')))
    await sleep(90_000)
    expect([podGates.hold(pod, true)?.reason, await node.started.warnings!()]).toEqual(['WaitingForSite', []])
    if (fate === 'is of a Job') local.isRunning = kill.mock.calls.length === 0
    else refresh.mockImplementation(async () => fate === 'was replaced' && objects.clear())
    await sleep(20_000)
    expect(podGates.hold(pod, false) !== undefined).toBe(fate === 'was replaced')
    expect(wakeHeld).toHaveBeenCalledTimes(fate === 'was replaced' ? 0 : 1)
  }),
)

test('a fence that keeps failing is a warning, unless the site log has no leader', () =>
  inFakeTime(1, async () => {
    await using node = await startOn({ 'guards/b': fenced['guards/b'] })
    const { started, siteLogs } = node
    node.members.add('b')
    node.neighbours.silenceOf = silence
    node.files.writeReport({
      atMs: node.files.nowMs(),
      guarded: [],
      frozen: [],
      contacts: { sinceMs: 0, grantedMs: {}, answeredMs: {} },
    } as never)
    const apply = spyOn(siteLogs.records, 'apply').mockReturnValue(new StoreError('TooLarge', 'the log is full'))
    const after = (ms: number) => sleep(ms).then(async () => (await started.warnings!()).map(({ text }) => text))
    siteLogs.hasQuorum = false
    expect(await after(90_000)).toEqual([])
    siteLogs.hasQuorum = true
    expect(await after(30_000)).toEqual([])
    expect(await after(40_000)).toEqual(['this node cannot fence a silent server: the log is full'])
    apply.mockRestore()
    expect(await after(5000)).toEqual([])
  }))

test.each([0, 300, 700, 1400])('a guard that hangs after %d ms is replaced as soon as its report is overdue', (atMs) =>
  inFakeTime(1, async () => {
    const hangMs = performance.now() + atMs
    const files = {
      nowMs: () => performance.now(),
      order: { pods: [], peers: { others: {} } },
      guardPid: 1,
      get report() {
        return { atMs: Math.min(performance.now(), hangMs), frozen: [] }
      },
    }
    const launcher = new GuardLauncher(files as never, undefined)
    let replacedMs = Infinity
    launcher.ensure = () => {
      if (!launcher.isWorking) replacedMs = Math.min(replacedMs, performance.now())
    }
    const { runnables } = await start(
      {
        neighbours: { status: [], suspect() {} },
        assignment: { nodeName: 'a' },
        cluster: {},
        localApi: { registry: { view: () => ({ get() {} }) } },
        siteLogs: new MemorySiteLogs('shop', 'a'),
        podGates: new PodGates(),
        log: silentLogger,
      } as never,
      { files, launcher, supervision: { update() {} } } as never,
    )
    const { reconciler: keeper } = runnables![1] as { reconciler: Reconciler }
    keeper.wake()
    await sleep(2 * guardHangsAfterMs)
    await keeper.stop()
    expect(replacedMs - hangMs).toBeLessThanOrEqual(guardHangsAfterMs + challengeEveryMs)
  }),
)
