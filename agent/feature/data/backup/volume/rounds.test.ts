import { expect, test } from 'bun:test'
import type { LocalVolume } from '../shared/volume.ts'
import type { BackupContext } from './context.ts'
import type { Engine } from './engine.ts'
import { Jobs } from './job/jobs.ts'
import { backupRound } from './rounds.ts'

test("scheduled backups begin only in the site's hours, and the rest wait for the next ones", async () => {
  const volumes = ['a', 'b'].map((name) => ({ name, node: 'n1', createdMs: 0, replicated: { isPopulated: true } }))
  let isInHours = false
  const context = {
    nodeName: 'n1',
    clock: { nowMs: () => 2000 },
    snapshots: { status: () => ({ newest: { taken: new Date(1000).toISOString() } }) },
    replicatedData: { lacksImage: () => false },
    settings: () => ({ enabled: true }),
    volumes: () => volumes,
    isInHours: () => isInHours,
  } as unknown as BackupContext
  const done: string[] = []
  async function backUp(volume: LocalVolume): Promise<void> {
    done.push(volume.name)
    volume.lastBackupMs = 2000
    isInHours = false
  }
  const engine = { open: async () => ({ backups: { jobs: new Jobs(1000), backUp } }) as unknown as Engine }
  for (const expected of [[], ['a'], ['a', 'b'], ['a', 'b']]) {
    expect(await backupRound(context, engine)).toBeUndefined()
    expect(done).toEqual(expected)
    isInHours = true
  }
})
