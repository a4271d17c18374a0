import { expect, test } from 'bun:test'
import { messageOf } from '../../../../test/lab/failure.ts'
import { until } from '../../../../test/lab/until.ts'
import { type AdminHandler, AdminRefusal, AdminRegistry, handle } from '../../../framework/admin-rpc.ts'
import { linkedMembers } from '../../../framework/peer-rpc.ts'
import { linkedPeers } from '../../../framework/test/peers.ts'
import { listVolumesCall } from '../../../worker/rpc.ts'
import { listTrashCall, purgeTrashedCall, undeleteTrashedCall } from '../../../worker/volume/local-path/rpc.ts'
import { serveClusterVolumes } from './cluster-volumes.ts'
import { findTrashed } from './listing.ts'

const trashed = { id: 'pvc-1', volume: 'pvc-1', owner: { namespace: 'shop', name: 'data' }, remainingMs: 1 }

test("a node reaches another node's trash, and names the nodes that cannot answer", async () => {
  const { all } = linkedPeers(3, 0)
  await until('all are linked', () => all.every((peers) => linkedMembers(peers).length === 3))
  const serve = (at: number, handlers: AdminHandler[]) =>
    serveClusterVolumes({ ...all[at]!, edges: () => [], nodeName: `s${at + 1}`, admin: new AdminRegistry(handlers) })
  const volumes = serve(0, [])
  serve(1, [
    handle(listVolumesCall, () => ({ folders: [] })),
    handle(listTrashCall, () => ({ trash: [trashed] })),
    handle(purgeTrashedCall, (request) => request),
    handle(undeleteTrashedCall, () => Promise.reject(new AdminRefusal('another PVC exists'))),
  ])
  const listing = await volumes.list()
  expect(listing.unanswered).toMatchObject([
    { node: 's1', reason: 'unreachable' },
    { node: 's3', reason: 'unreachable', message: 'it is still starting' },
  ])
  expect(findTrashed(listing, 'pvc-1').node).toBe('s2')
  expect(() => findTrashed(listing, 'shop/data')).toThrow('specify pvc-1 --node s2')
  expect(findTrashed(await volumes.list(['s2']), 'shop/data').id).toBe('pvc-1')
  expect(await volumes.purge('s2', { id: 'pvc-1' })).toEqual({ id: 'pvc-1' })
  expect(await messageOf(volumes.undelete('s2', { id: 'pvc-1' }))).toContain('another PVC exists')
})

test('a PVC with several deleted volumes is ambiguous', () => {
  const trash = ['pvc-1', 'pvc-2'].map((id) => ({ ...trashed, id, node: 's1' }))
  expect(() => findTrashed({ volumes: [], trash, unanswered: [] }, 'shop/data')).toThrow('several deleted volumes')
})
