import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type Hypercore from 'hypercore'
import CoreStorage from 'hypercore-storage'
import { Random } from '../../../test/random/random.ts'
import { smallSizes } from '../../hypercore-store/test/fuzz.ts'
import { fetchBlocks } from '../operations/fetch-operations.ts'
import { firstMissing, floorOf, openOperationsCoreIn, raiseFloor } from '../operations/operations-core.ts'
import { RaftLog } from '../raft-log/raft-log.ts'
import { baseAt, emptyModel, entriesOf, randomStep } from '../raft-log/test/raft-log-model.ts'
import { cutPower } from './power-cuts.ts'

const cuts = Number(process.env.CUTS ?? 25)
const seed = Number(process.env.SEED ?? 1)

test('a Raft log loses nothing acknowledged in a power cut', async () => {
  await cutPower({
    program: join(import.meta.dir, '../raft-log/test/raft-log-writer.ts'),
    cuts,
    seed,
    async check(directory, acknowledged) {
      const storage = new CoreStorage(directory, { sizes: smallSizes })
      const secret = new Uint8Array(32).fill(3)
      const log = await RaftLog.open({ storage, secret, cluster: 'k', base: baseAt(0, 0) })
      const found = { hardState: log.hardState, base: log.base, entries: await entriesOf(log) }
      const random = new Random(seed)
      let model = emptyModel
      for (let step = 0; step < acknowledged; step++) model = randomStep(random, model).after
      // The step under way may have reached the disk.
      if (!Bun.deepEquals(found, model)) model = randomStep(random, model).after
      expect(found).toEqual(model)
      await log.close()
      await storage.close()
    },
  })
}, 240_000)

test('operations whose tree is pruned are whole after a power cut, and a newcomer gets them', async () => {
  await cutPower({
    program: join(import.meta.dir, '../operations/test/operations-writer.ts'),
    cuts,
    seed,
    async check(directory, acknowledged) {
      await withCore(directory, async (core) => {
        expect(core.length).toBeGreaterThanOrEqual(acknowledged)
        const floor = await floorOf(core)
        expect(firstMissing(core, floor)).toBeGreaterThanOrEqual(core.length)
        if (core.length === 0) return
        const newcomer = mkdtempSync('/dev/shm/skein-newcomer-')
        await withCore(newcomer, async (peer) => {
          await raiseFloor(peer, floor)
          await fetchBlocks(peer, core.replicate(true))
          expect(`${await peer.get(core.length - 1, { wait: false })}`).toBe(`block ${core.length - 1}`)
        })
        rmSync(newcomer, { recursive: true })
      })
    },
  })
}, 240_000)

async function withCore(directory: string, act: (core: Hypercore) => Promise<void>): Promise<void> {
  const storage = new CoreStorage(directory, { sizes: smallSizes })
  const core = await openOperationsCoreIn(storage, new Uint8Array(32).fill(7), 1)
  await act(core)
  await core.close()
  await storage.close()
}
