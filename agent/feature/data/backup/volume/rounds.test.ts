import { expect, test } from 'bun:test'
import { until } from '../../../../../test/lab/until.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { LocalVolume } from '../shared/volume.ts'
import type { BackupContext } from './context.ts'
import type { Engine } from './engine.ts'
import { Jobs } from './job/jobs.ts'
import { backupsPerNode, Turns } from './job/turns.ts'
import { backupRound, backupRounds } from './rounds.ts'

const volume = (name: string, namespace = 'shop') => ({
  name,
  namespace,
  node: 'n1',
  createdMs: 0,
  replicated: { isPopulated: true },
})
const contextWith = (more: object) =>
  ({
    nodeName: 'n1',
    clock: { nowMs: () => 2000 },
    snapshots: { status: () => ({ newest: { taken: new Date(1000).toISOString() } }) },
    replicatedData: { lacksImage: () => false },
    settings: () => ({ enabled: true }),
    ...more,
  }) as unknown as BackupContext

test("scheduled backups begin only in the site's hours, and the rest wait for the next ones", async () => {
  const volumes = [volume('a'), volume('b')]
  let isInHours = false
  const context = contextWith({ volumes: () => volumes, isInHours: () => isInHours })
  const done: string[] = []
  async function backUp(volume: LocalVolume): Promise<void> {
    done.push(volume.name)
    volume.lastBackupMs = 2000
    isInHours = false
  }
  const engine = { open: async () => ({ backups: { jobs: new Jobs(1000), backUp } }) as unknown as Engine }
  for (const expected of [[], ['a'], ['a', 'b'], ['a', 'b']]) {
    expect(await backupRound(context, engine, 'shop', new Turns(1))).toBeUndefined()
    expect(done).toEqual(expected)
    isInHours = true
  }
})

test("a namespace whose hook hangs holds one turn, and the others' rounds share the rest", async () => {
  const volumes = ['a1', 'a2', 'b1', 'b2', 'c1'].map((name) => volume(name, name[0]))
  const [stopping, jobs, hook] = [new AbortController(), new Jobs(1000, backupsPerNode), Promise.withResolvers<void>()]
  const begun: string[] = []
  const backUp = (one: LocalVolume) =>
    jobs.run('n1', `${one.namespace}/${one.name}`, async () => {
      begun.push(one.name)
      await (one.namespace === 'a' ? hook.promise : Bun.sleep(20))
      one.lastBackupMs = 2000
      return []
    })
  const wake = backupRounds(
    contextWith({ volumes: () => volumes, isInHours: () => true, signal: stopping.signal }),
    { open: async () => ({ backups: { jobs, backUp } }) as unknown as Engine },
    (reconcile) => new Reconciler({ reconcile, failed: console.error, retry: 1000 }),
  )
  wake()
  await until('the other namespaces are backed up', () => begun.length === 4)
  volumes.push(volume('c2', 'c'))
  wake()
  await until('their next round runs too', () => begun.length === 5)
  hook.resolve()
  await until('the slow namespace continues', () => begun.length === 6)
  stopping.abort()
  expect(begun).toEqual(['a1', 'b1', 'c1', 'b2', 'c2', 'a2'])
})

test.each([
  [undefined, ['bound']],
  [false, []],
  [true, ['bound', 'other']],
])('with the setting %p, a round backs up %j', async (enabled, expected) => {
  const volumes = [{ ...volume('bound'), isOnByDefault: true }, volume('other')]
  const context = contextWith({ volumes: () => volumes, isInHours: () => true, settings: () => ({ enabled }) })
  const done: string[] = []
  const backups = { jobs: new Jobs(1000), backUp: async ({ name }: LocalVolume) => done.push(name) }
  await backupRound(context, { open: async () => ({ backups }) as unknown as Engine }, 'shop', new Turns(1))
  expect(done).toEqual([...expected])
})

test('a new protected volume gets its first backup after five minutes, and a failure backs off', async () => {
  const added = (name: string, more = {}) => ({ ...volume(name), createdMs: 2000, isOnByDefault: true, ...more })
  const volumes = [added('new'), added('restored', { source: {} }), added('plain', { isOnByDefault: false })]
  let nowMs = 62_000
  const context = contextWith({ volumes: () => volumes, isInHours: () => true, clock: { nowMs: () => nowMs } })
  const [jobs, tried] = [new Jobs(60_000), [] as string[]]
  async function backUp(one: LocalVolume): Promise<void> {
    const problem = tried.push(one.name) <= 2 ? 'no room' : undefined
    if (!jobs.note(one.name, [{ claim: one.name, problem }])) one.lastBackupMs = nowMs
  }
  const loaded = { backups: { jobs, backUp } } as unknown as Engine
  const engine = { loaded, open: async () => loaded }
  const round = () => backupRound(context, engine, 'shop', new Turns(1))
  expect([await round(), tried]).toEqual([240_000, []])
  nowMs += 240_000
  await round()
  expect(await round()).toBeGreaterThan(20_000)
  await round()
  expect(tried).toEqual(['new', 'new'])
  jobs.retryNow()
  expect([await round(), await round(), tried]).toEqual([undefined, undefined, ['new', 'new', 'new']])
})
