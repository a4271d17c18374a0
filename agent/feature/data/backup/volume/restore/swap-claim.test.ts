import { afterEach, beforeEach, expect, test } from 'bun:test'
import { replicatedVolumes } from '../../../../../../api/object/volume-kind.ts'
import {
  persistentvolumeclaims,
  persistentvolumes,
  statefulsets,
} from '../../../../../../api/schema/generated/resources.ts'
import { VolumeScene } from '../../../volumes/control/test/scene.ts'
import { removeLeftovers, swapClaim } from './swap-claim.ts'

const temporary = 'data-restoring-abcd'
let scene: VolumeScene
let former: string
let volumeName: string

beforeEach(async () => {
  scene = await VolumeScene.start()
  await scene.addClass('plain', { mode: 'copied' })
  await scene.run('plain', ['data', temporary])
  await scene.of(statefulsets).delete('db')
  await scene.pass(60)
  former = (await scene.volume()).metadata!.name!
  volumeName = (await scene.volume(temporary)).metadata!.name!
  await scene.patch(replicatedVolumes, volumeName, { spec: { source: { kind: 'backup', volume: 'shop/data/pv' } } })
}, 120_000)

afterEach(() => scene.stop())

const claims = async () =>
  (await scene.of(persistentvolumeclaims).list()).items.map(({ metadata, spec, status }) => [
    metadata!.name,
    spec!.volumeName,
    status?.phase,
  ])
const isTrashed = async (name: string) => Boolean((await scene.of(replicatedVolumes).get(name)).status.trashedAt)

test.each(['Delete', 'Retain'])(
  'the PVC gets the restored volume and keeps its policies, with %s',
  async (policy) => {
    await scene.patch(persistentvolumes, former, { spec: { persistentVolumeReclaimPolicy: policy } })
    await scene.patch(replicatedVolumes, former, { spec: { policy: { maxLossSeconds: 777 } } })
    await swapClaim(scene.cluster.client, 'shop', { name: 'data', temporary, volumeName })
    await scene.pass(30)
    expect(await claims()).toEqual([['data', volumeName, 'Bound']])
    expect([await isTrashed(former), await isTrashed(volumeName)]).toEqual([policy === 'Delete', false])
    expect((await scene.of(persistentvolumes).get(volumeName)).spec!.persistentVolumeReclaimPolicy).toBe(policy)
    expect((await scene.of(replicatedVolumes).get(volumeName)).spec).toMatchObject({
      claim: { name: 'data' },
      policy: { maxLossSeconds: 777 },
    })
  },
  120_000,
)

test('the reserved PV of an interrupted replacement is removed, and the PVC is left alone', async () => {
  await scene.patch(persistentvolumes, volumeName, { spec: { claimRef: { name: 'data', uid: null } } })
  await removeLeftovers(scene.cluster.client, 'shop', 'data')
  await scene.pass(30)
  expect(await claims()).toEqual([['data', former, 'Bound']])
  expect((await scene.of(persistentvolumes).list()).items).toHaveLength(1)
}, 120_000)
