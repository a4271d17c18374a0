import { expect, test } from 'bun:test'
import { ApiError } from '../../../../../../api/object/api-error.ts'
import { volumeDriver } from '../../../../../../api/object/volume-kind.ts'
import { checkRestore } from './inventory.ts'
import { replicatedClass } from './new-volume.ts'
import { refill } from './refill.ts'

const source = { kind: 'backup', volume: 'shop/data/pv', backup: 'abc' } as const
const newest = { epoch: 1, sequence: 1, takenAtMs: 0 }

interface Cluster {
  /** By member. `undefined` does not respond. */
  reports?: Record<string, object[] | undefined>
  /** The former members that are awaited. */
  nodes?: string[]
  /** Makes it a local-path volume of this node. */
  folderNode?: string
  folders?: object[]
  trash?: object[]
}

/** `s3` restores a volume of the primary `s1`, with copies on `s2` and `s3`. */
function contextOf({ reports = {}, nodes = [], folderNode, folders = [], trash = [] }: Cluster) {
  const members: Cluster['reports'] = { s3: [], ...reports }
  const stored = {
    volume: { spec: { sizeBytes: 1024 }, status: { epoch: 1, primary: 's1', copies: ['s2', 's3'], populated: true } },
  }
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ values: [folderNode] }] }] } }
  const spec = {
    claimRef: { namespace: 'shop', name: 'data' },
    ...(folderNode ? { nodeAffinity } : { csi: { driver: volumeDriver } }),
  }
  const resources: Record<string, object> = {
    volumes: { get: async () => stored.volume, update: async (next: never) => (stored.volume = next) },
    persistentvolumes: { get: async () => ({ spec }) },
  }
  const ask = async (node: string) =>
    members[node]!.map((report) => ({
      volume: 'pv',
      node,
      role: 'copy',
      epoch: 1,
      capacityBytes: 1,
      usedBytes: 1,
      ...report,
    }))
  return {
    stored,
    nodeName: 's3',
    client: { resource: ({ resource }: { resource: string }) => resources[resource] },
    peers: { members: () => Object.keys(members).map((name) => ({ name })) },
    isKnown: (name: string) => nodes.includes(name),
    possibleHolders: () => nodes,
    isUpgraded: () => true,
    holders: { ask },
    clusterVolumes: { list: async () => ({ volumes: folders, trash, unanswered: [] }) },
    fills: { holder: { images: { get: () => ({}) } } },
  }
}

const outcome = (cluster: Cluster, isRequested = false) =>
  checkRestore(contextOf(cluster) as never, 'pv', isRequested).then(() => 'backup', String)

test('a holder that has not joined a restored cluster is awaited until somebody gives it up', async () => {
  for (const isRequested of [false, true])
    expect(await outcome({ nodes: ['s2'] }, isRequested)).toContain('skein node remove s2')
  expect(await outcome({ nodes: ['s1'] })).toContain('skein node remove s1')
  expect(await outcome({ nodes: ['s1'] }, true)).toBe('backup')
  expect(await outcome({})).toBe('backup')
})

test('a former member that no object names is awaited too', async () => {
  for (const folderNode of [undefined, 's3'])
    expect(await outcome({ nodes: ['s9'], folderNode }, true)).toContain('skein node remove s9')
})

test.each([
  [undefined, 'waiting for the copy on s2'],
  [[{ newest }], 'skein volumes promote shop/data --to s2'],
  [[{ primaryEpoch: 1 }], 'waiting until the copy on s2 can be read'],
  [[{ role: 'primary' }], 'waiting until the copy on s2 can be read'],
  [[{ usedBytes: undefined }], 'waiting until the copy on s2 can be read'],
  [[{ diverged: [{ snapshot: 'diverged-1' }] }], '--diverged diverged-1'],
  [[{ volume: 'pv.1' }], '--from-orphan pv.1'],
])('a backup does not replace a volume if a member reports %j', async (s2, advice) => {
  const context = contextOf({ reports: { s2 } })
  await expect(refill(context as never, 'pv', source)).rejects.toThrow(advice)
  expect(context.stored.volume.status.epoch).toBe(1)
})

test('a diverged version does not prevent a restore that an administrator has requested', async () => {
  const reports = { s2: [{ diverged: [{ snapshot: 'diverged-image-1' }] }] }
  expect(await outcome({ reports }, true)).toBe('backup')
})

test('a PV from before a conversion or a move does not get its backup', async () => {
  expect(await outcome({ folderNode: 's3', reports: { s3: [{}] } })).toContain(
    'clone shop/data --to NEW-PVC --from-orphan pv',
  )
  expect(await outcome({ folderNode: 's3', reports: { s9: [{}] } })).toContain('the image pv on s9')
  expect(await outcome({ folderNode: 's3', trash: [{ id: 'pv', volume: 'pv', node: 's3' }] })).toContain('undelete')
  const folderOn = (node: string) => ({ folderNode: 's1', nodes: ['s1'], folders: [{ name: 'pv', node }] })
  expect(await outcome(folderOn('s2'), true)).toContain('promote shop/data --to s2')
  expect(await outcome(folderOn('s3'), true)).toContain('promote shop/data --to s3')
})

test.each([
  [[{}], 'convert shop/data --cancel'],
  [[{ newest }], '--from-orphan pv'],
  [[{ primaryEpoch: 1 }], '--from-orphan pv'],
  [[{ isUnchecked: true }], '--from-orphan pv'],
  [undefined, 'skein node remove s2'],
])('after the loss of a converting node, a copy that reports %j leads to the advice "%s"', async (s2, advice) => {
  const context = contextOf({ folderNode: 's1', ...(s2 ? { reports: { s2 } } : { nodes: ['s2'] }) })
  context.stored.volume.status.populated = false
  await expect(checkRestore(context as never, 'pv', true)).rejects.toThrow(advice)
})

test('a lost volume begins again above every known epoch, with the size of its backup', async () => {
  const context = contextOf({ reports: { s2: [{ epoch: 4 }] } })
  await refill(context as never, 'pv', source, '2Ki')
  expect(context.stored.volume.spec).toMatchObject({ source, sizeBytes: 2048 })
  expect(context.stored.volume.status as object).toEqual({ epoch: 1004, primary: 's3', copies: [] })
})

test('a restore names a deleted StorageClass, and not a flag that nobody gave', async () => {
  const client = { resource: () => ({ get: () => Promise.reject(new ApiError(404, 'NotFound', 'not found')) }) }
  await expect(replicatedClass({ client } as never, 'copied')).rejects.toThrow('there is no StorageClass copied')
})
