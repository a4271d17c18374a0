import { afterAll, expect, test } from 'bun:test'
import { configmaps, deployments, namespaces } from '../../api/schema/generated/resources.ts'
import type { Deployment } from '../../api/schema/generated/types/apps-v1.ts'
import { Random } from '../random/random.ts'
import { startHistoryCluster } from './history-cluster.ts'
import { nodeSettingsChecks } from './settings-checks.ts'

// Random histories through the API and a real store. SKEIN_UNDO_SEEDS=500 tries more of them.

const t = await startHistoryCluster({ isStill: true, checks: await nodeSettingsChecks() })
afterAll(() => t.stop())

const seeds = Number(process.env.SKEIN_UNDO_SEEDS ?? 5)
const changesPerHistory = 20

function fresh(name: string): Deployment {
  const template = { metadata: { labels: { name } }, spec: { containers: [{ name: 'main', image: 'i' }] } }
  return { metadata: { name }, spec: { selector: { matchLabels: { name } }, template } }
}

/** One change of a value, a map, a list with keys, its order, or a list that is one value. */
function change({ metadata, spec }: Deployment, random: Random): void {
  const [name, value] = [`n${random.below(3)}`, `v${random.below(1000)}`]
  const { containers } = spec!.template.spec!
  const container = random.pick(containers)
  const toggle = <T extends { name: string }>(list: T[], item: T) => {
    const at = list.findIndex((one) => one.name === item.name)
    return at < 0 ? list.toSpliced(random.below(list.length + 1), 0, item) : list.toSpliced(at, 1)
  }
  random.pick([
    () => Object.assign(spec!, { replicas: random.below(9) }),
    () => Object.assign(metadata!, { labels: { ...metadata!.labels, [name]: value } }),
    () => delete metadata!.labels?.[name],
    () => Object.assign(container, { image: value }),
    () => Object.assign(container, { args: [...(container.args ?? []), value] }),
    () => Object.assign(container, { env: toggle(container.env ?? [], { name, value }) }),
    () => Object.assign(spec!.template.spec!, { containers: toggle(containers, { name, image: value }) }),
    () => containers.reverse(),
  ])()
}

test(
  'undo of the last change gives the state before; undo of any, then of that, the same state; restore any state',
  async () => {
    const outcomes = { merged: 0, refused: 0 }
    for (let seed = 1; seed <= seeds; seed++) {
      const random = new Random(seed)
      const namespace = `seed-${seed}`
      await t.client.resource(namespaces).create({ metadata: { name: namespace } })
      const all = t.api.client('ann').resource(deployments, namespace)
      const state = async () =>
        (await all.list()).items.map(({ metadata, spec }) => [seed, metadata!.name, metadata!.labels, spec])
      const undo = (revision: number) => t.history.reverse({ revision }, false)
      const states = new Map<number, unknown[][]>()
      while (states.size < changesPerHistory) {
        const before = await state()
        const name = random.pick(['a', 'b'])
        const object = structuredClone((await all.list()).items.find(({ metadata }) => metadata!.name === name))
        if (object) change(object, random)
        await (!object ? all.create(fresh(name)) : random.chance(0.08) ? all.delete(name) : all.update(object))
        const after = await state()
        if (Bun.deepEquals(before, after)) continue
        states.set(t.store.revision, after)
        const { digest } = await t.history.reverse({ last: true }, true)
        const { revision } = await t.history.reverse({ last: true, digest }, false)
        expect(await state()).toEqual(before)
        await undo(revision!)
        expect(await state()).toEqual(after)
      }
      const last = await state()
      for (const revision of states.keys()) {
        const done = await undo(revision).catch(
          (error: Error) => void expect(error.message).toContain('undone already'),
        )
        outcomes[done?.revision ? 'merged' : 'refused']++
        if (done?.revision) {
          expect(await state()).not.toEqual(last)
          await undo(done.revision)
        }
        expect(await state()).toEqual(last)
      }
      for (let turn = 0; turn < 4; turn++) {
        const [revision, then] = random.pick([...states])
        await t.history.reverse({ to: { revision }, namespace }, false)
        expect(await state()).toEqual(then as never)
      }
    }
    expect(Math.min(outcomes.merged, outcomes.refused)).toBeGreaterThan(seeds)
  },
  60_000 * seeds,
)

test('kubectl cannot write invalid settings, but can correct stored ones, and the correction can be undone', async () => {
  const metadata = { name: 'skein-backup', namespace: 'kube-system' }
  const apply = (data: object, ...flags: string[]) =>
    t.kubectlWith(
      { input: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data }) },
      'apply',
      '-f',
      '-',
      ...flags,
    )
  const onSchedule = (verb: string, ...rest: string[]) =>
    t.kubectl(verb, '-n', 'kube-system', 'configmap/skein-backup', ...rest)
  const refusal = 'is invalid: data[every]: Invalid value: "daily": expected never, or from 10s to 366d, such as 6h'
  for (const flags of [[], ['--server-side'], ['--dry-run=server']]) {
    expect(await apply({ every: 'daily' }, ...flags)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(refusal),
    })
  }
  expect(await apply({ every: '6h', kepe: '3' })).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('data[kepe]: unknown key; the nearest valid key is "keep"'),
  })
  expect((await apply({ every: '6h' })).code).toBe(0)
  expect((await onSchedule('patch', '-p', '{"data":{"every":"daily"}}')).stderr).toContain(refusal)

  // As an earlier release stored it.
  const stored = t.client.resource(configmaps, metadata.namespace)
  await stored.update({ metadata, data: { every: 'daily', keep: 'all' } })
  expect((await onSchedule('label', 'team=a')).code).toBe(0)
  expect((await onSchedule('patch', '-p', '{"data":{"keep":"0"}}')).stderr).toContain('is invalid: data[keep]')
  expect(await onSchedule('patch', '-p', '{"data":{"keep":"3"}}')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('Warning: data[every]: Invalid value'),
  })
  await t.skein('undo', (await stored.get(metadata.name)).metadata!.resourceVersion!, '--yes')
  expect((await stored.get(metadata.name)).data).toEqual({ every: 'daily', keep: 'all' })
  expect((await onSchedule('delete')).code).toBe(0)
}, 120_000)
