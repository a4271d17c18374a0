import { afterEach, beforeEach, expect, test } from 'bun:test'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import { VolumeCluster } from '../test/volume-cluster.ts'

let t: VolumeCluster
beforeEach(async () => {
  t = await VolumeCluster.start()
})
afterEach(() => t.stop())

function lose(revision: number): void {
  const { read } = t.past
  t.past.read = async (position) => (position.revision === revision ? undefined : read(position))
}

test('undo --last does not revert an earlier change in place of a lost change', async () => {
  await t.create(configmaps, { metadata: { name: 'a' } })
  lose(await t.create(configmaps, { metadata: { name: 'b' } }))
  expect(await messageOf(t.reverse({ last: true }))).toContain('is not on this node')
})

test('undoing a creation does not delete an object whose later change is lost', async () => {
  const revision = await t.create(configmaps, { metadata: { name: 'a' } })
  lose(await t.patch(configmaps, 'a', { data: { colour: 'red' } }))
  expect(await messageOf(t.reverse({ revision }))).toContain('is not on this node')
})

test('a lost change does not prevent the undoing of a later change', async () => {
  lose(await t.create(configmaps, { metadata: { name: 'a' } }))
  await t.create(configmaps, { metadata: { name: 'b' } })
  const { digest } = await t.reverse({ last: true }, undefined, true)
  await t.reverse({ last: true, digest })
  expect(await messageOf(t.of(configmaps).get('b'))).toContain('not found')
})

test("undo --last on a node names the author of another person's command", async () => {
  await t.create(configmaps, { metadata: { name: 'a' } })
  const { digest, notes } = await t.reverse({ last: true }, undefined, true)
  expect(notes.join()).toContain('the last command is by alice')
  await t.reverse({ last: true, digest })
  expect((await t.reverse({ last: true })).notes.join()).not.toContain('the last command is by')
})

test("undo --last reverts another person's command only after a preview", async () => {
  const revision = await t.create(configmaps, { metadata: { name: 'a' } })
  expect(await messageOf(t.reverse({ last: true }))).toContain(`by alice: to revert it, run skein undo ${revision}`)
  const { digest } = await t.reverse({ last: true }, undefined, true)
  await t.reverse({ last: true, digest })
  expect(await messageOf(t.of(configmaps).get('a'))).toContain('not found')
})
