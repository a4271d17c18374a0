import { dirname } from 'node:path'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { createPrivateDirectory } from '../../../../../mesh/identity/private-file.ts'
import { openLoneVoter, testVoter } from '../../../../../mesh/log/test/lone-voter.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { ReplicatedStore } from '../../../../../mesh/store/replicated/replicated.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'

const shared = { clock: systemClock, logger: silentLogger }

export interface Opened {
  store: ReplicatedStore
  close(): Promise<void>
}

/** The store of a cluster of one, in a data directory. */
export async function openStore(directory: string, generation: number): Promise<Opened> {
  const paths = dataDirectoryAt(directory)
  await createPrivateDirectory(dirname(paths.view))
  const log = await openLoneVoter({ ...testVoter, ...shared, directory: paths.operationsLog, generation })
  const store = await ReplicatedStore.open({ log, viewFile: paths.view, ...shared })
  return {
    store,
    async close() {
      await store.close()
      await log.close()
    },
  }
}
