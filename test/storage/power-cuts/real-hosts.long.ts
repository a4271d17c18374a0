// Rotation: ext4 btrfs
/**
 * Power cuts of real hosts under PostgreSQL, SQLite and fio. No acknowledged write may be lost, and fsck must find nothing.
 *
 *     SKEIN_CUTS=150 SKEIN_SEED=1 scripts/test --long power-cuts/real-hosts
 */
import '../../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { selectGroups } from '../../lab/groups.ts'
import { Random } from '../../random/random.ts'
import { allCuts, recoverAndCut } from './cuts.ts'
import { createRealHosts } from './real-host.ts'
import { Volume } from './volume.ts'
import { Fio, Postgres, Sqlite } from './workloads.ts'

const cuts = Number(process.env.SKEIN_CUTS ?? 24)
const seed = Number(process.env.SKEIN_SEED ?? 1)

test.each(selectGroups([{ name: 'ext4' }, { name: 'btrfs' }] as const))(
  'power cuts lose no acknowledged write on $name',
  async ({ name }) => {
    await using cleanup = new AsyncDisposableStack()
    const workloads = [new Postgres(), new Sqlite(), new Fio()]
    const volume = await Volume.create(await createRealHosts(cleanup, 512), {
      filesystem: name,
      sizeMb: 320,
      workloads,
    })
    const random = new Random(seed)
    const counts: Record<string, number> = {}
    for (let count = 1; count <= cuts; count++) {
      const cut = random.pick(allCuts)
      const kind = `${cut.target}, ${await recoverAndCut(volume, cut, random)}`
      counts[kind] = (counts[kind] ?? 0) + 1
      const writes = workloads.map(({ name, acknowledged }) => `${name} ${acknowledged}`).join(', ')
      console.log(`${Math.round(performance.now() / 1000)} s: cut ${count} (${kind}); acknowledged: ${writes}`)
    }
    await volume.resume()
    await volume.verifyStandby()
    console.log(`${volume.verifications} verifications`, counts)
    expect(Object.keys(counts).join()).toMatch(/resync|catch-up/)
  },
  24 * 3600_000,
)
