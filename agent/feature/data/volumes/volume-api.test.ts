import { afterAll, beforeAll, expect, test } from 'bun:test'
import { replicatedVolumes, type VolumeSpec, type VolumeState } from '../../../../api/object/volume-kind.ts'
import { customresourcedefinitions } from '../../../../api/schema/generated/resources.ts'
import { startTestServer, type TestServer } from '../../../../test/kubectl/test-server.ts'
import { volumeCrd } from './control/crd.ts'
import { withPrimary } from './decision/primary-change.ts'
import { mirror, specOf } from './decision/test/samples.ts'

let server: TestServer
beforeAll(async () => {
  server = await startTestServer()
  const crds = server.client.resource(customresourcedefinitions)
  const crd = await crds.create(structuredClone(volumeCrd))
  const conditions = ['NamesAccepted', 'Established'].map((type) => ({ type, status: 'True' }))
  await crds.updateStatus({ ...crd, status: { ...crd.status, acceptedNames: crd.spec.names, conditions } })
})
afterAll(() => server.stop())

const path = `/apis/${replicatedVolumes.group}/${replicatedVolumes.version}/volumes`

const create = (name: string, spec: Partial<VolumeSpec> = {}, status: Partial<VolumeState> = {}): Promise<unknown> =>
  server.client.resource(replicatedVolumes).create({
    metadata: { name },
    spec: { ...specOf(1), ...spec },
    status: { epoch: 1, primary: 'a', copies: [], ...status },
  })

test('kubectl get volumes shows the mode in effect, and the object keeps its own', async () => {
  await create('copy', { prefersMirror: true })
  await create('mirror', { prefersMirror: true }, { mirror: { peer: 'b', state: 'current', fencings: 0 } })
  const headers = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' }
  const response = await server.fetch(`${path}?includeObject=Object`, { headers })
  const { rows } = (await response.json()) as { rows: { cells: string[]; object: { spec: VolumeSpec } }[] }
  const modes = Object.fromEntries(rows.map(({ cells, object }) => [cells[0], [cells[3], object.spec.mode]]))
  expect(modes).toMatchObject({ copy: ['copied', 'copied'], mirror: ['mirrored', 'copied'] })
})

test('a user can switch prefersMirror off and on, but can neither add it nor change the mode', async () => {
  const headers = { 'content-type': 'application/merge-patch+json' }
  const patch = async (name: string, spec: Partial<VolumeSpec>): Promise<number> =>
    (await server.fetch(`${path}/${name}`, { method: 'PATCH', headers, body: JSON.stringify({ spec }) })).status
  await create('plain')
  await create('protected', { prefersMirror: true })
  expect(await patch('plain', { mode: 'mirrored' })).toBe(403)
  expect(await patch('plain', { prefersMirror: true })).toBe(403)
  expect(await patch('plain', { prefersMirror: false })).toBe(200)
  for (const prefersMirror of [false, true]) expect(await patch('protected', { prefersMirror })).toBe(200)
  await create('paired', { prefersMirror: true }, { mirror })
  expect(await patch('paired', { prefersMirror: false })).toBe(403)
})

test("an update keeps the fields that release 0.6.0's nodes need", async () => {
  const [spec, status] = [
    { prefersMirror: true, mirrorSlot: 3, mirrorRequest: '1' },
    { mirror: { ...mirror, slot: 3 }, observedMirrorRequest: '1' },
  ]
  await create('stored', spec, status)
  const volumes = server.client.resource(replicatedVolumes)
  const stored = await volumes.get('stored')
  const updated = await volumes.update({ ...stored, status: withPrimary(stored.status, 'a2', 2) })
  expect(updated).toMatchObject({ spec, status: { mirror: { peer: 'a', slot: 3 }, observedMirrorRequest: '1' } })
})
