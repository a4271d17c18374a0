import { expect, test } from 'bun:test'
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { HolderReport } from '../../holder/report.ts'
import type { SourceContext } from './context.ts'
import { refill } from './refill.ts'

const source = { kind: 'backup', volume: 'shop/data/pv', backup: 'abc' } as const

/** The primary has left the cluster, `s2` responds with this report or not at all, and `s3` restores. */
async function refilled(report: Partial<HolderReport> | undefined): Promise<ReplicatedVolume> {
  let volume = {
    spec: { sizeBytes: 1024 },
    status: { epoch: 1, primary: 's1', copies: ['s2', 's3'], populated: true },
  } as ReplicatedVolume
  const volumes = { get: async () => volume, update: async (next: ReplicatedVolume) => (volume = next) }
  const ask = async (node: string) =>
    node === 's3' ? [] : [report ?? (await Promise.reject(new Error('unreachable')))]
  const context = {
    nodeName: 's3',
    client: { resource: () => volumes },
    peers: { members: () => [{ name: 's2' }, { name: 's3' }] },
    fills: { holder: { images: { get: () => ({}) }, reports: { ask } } },
  }
  await refill(context as unknown as SourceContext, 'pv', source, '2Ki')
  return volume
}

test('a backup never replaces a volume of which a member may have data', async () => {
  await expect(refilled(undefined)).rejects.toThrow('s2 may have newer data')
  const reports = [
    { newest: { epoch: 1, sequence: 1, takenAtMs: 0 } },
    { primaryEpoch: 1 },
    { mirror: { state: 'disconnected' as const } },
  ]
  for (const report of reports) await expect(refilled(report)).rejects.toThrow('s2 still has a copy')
})

test('a lost volume begins again above every known epoch, with the size of its backup', async () => {
  const { spec, status } = await refilled({ epoch: 4 })
  expect(spec).toMatchObject({ source, sizeBytes: 2048 })
  expect(status).toEqual({ epoch: 5, primary: 's3', copies: [] })
})
