import { afterAll } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../clock/clock.ts'
import { MemoryNetwork } from '../log/test/memory-transport.ts'
import { openVoter, voterIds } from '../log/test/three-voters.ts'
import { silentLogger } from '../logger/logger.ts'
import { ReplicatedStore } from './replicated/replicated.ts'
import { storeContract } from './test/contract.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-store-voters-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const shared = { clock: systemClock, logger: silentLogger }

/** The store of one of three voters, which need not be the leader. */
storeContract('ReplicatedStore over three voters', async () => {
  const directory = mkdtempSync(join(root, 'contract-'))
  const network = new MemoryNetwork()
  const logs = await Promise.all(voterIds.map((id) => openVoter(network, id, join(directory, id))))
  const store = await ReplicatedStore.open({ log: logs[1]!, viewFile: join(directory, 'view.sqlite'), ...shared })
  return {
    store,
    async dispose() {
      for (const log of logs) await log.close()
    },
  }
})
