import { expect, test } from 'bun:test'
import { silentLogger } from '../../logger/logger.ts'
import { emptyBatch } from './batch.ts'
import { View } from './view.ts'

test("the history begins with the first change, not with Raft's own first entry, before and after a write", async () => {
  const view = await View.open(':memory:', silentLogger)
  try {
    const batch = emptyBatch()
    batch.blocks.push(
      { block: 0, revision: 0, timeMs: 0, kind: 'transient', sizeBytes: 0, live: 0 },
      { block: 1, revision: 1, timeMs: 1e12, kind: 'durable', sizeBytes: 10, live: 1 },
    )
    await view.add(batch)
    expect((await view.kept()).sinceMs).toBe(1e12)
    await view.flush()
    expect((await view.kept()).sinceMs).toBe(1e12)
  } finally {
    await view.close()
  }
})
