import { type Configuration, emptyConfiguration } from '../raft/configuration.ts'
import { StoreError } from '../store/store.ts'
import type { CommittedBlock, CommittedLog } from './committed-log.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { decodeCommand, timeAfter } from './operations/command-codec.ts'
import { Operations } from './operations/operations.ts'
import { openOperationsCoreIn } from './operations/operations-core.ts'
import { newestConfiguration } from './raft-log/newest-configuration.ts'
import { RaftLog, termAt } from './raft-log/raft-log.ts'
import { openStorage } from './storage.ts'

const pageEntries = 256

interface StoredLog extends CommittedLog {
  /** The newest in it. */
  configuration: Configuration
}

/**
 * All that a node's disk has of the log, known to be committed or not, for a state to be read over it. No peer is asked, and
 * the content does not change, although files of an earlier release are converted. No log may be open on the directory.
 */
export async function openStoredLog(
  options: Pick<MemberLogOptions, 'directory' | 'seed' | 'generation' | 'secret' | 'cluster' | 'logger'>,
): Promise<StoredLog> {
  const { directory, seed, generation, secret, cluster, logger } = options
  const storage = openStorage(directory, logger)
  try {
    await storage.ready()
    const core = await openOperationsCoreIn(storage, seed, generation)
    const operations = await Operations.open(core)
    const { tail, configuration } = (await RaftLog.exists(storage, secret))
      ? await readTail(operations, { storage, secret, cluster })
      : { tail: [], configuration: emptyConfiguration }
    return {
      configuration,
      async subscribe(from, deliver) {
        for await (const blocks of operations.pages(from)) await deliver(blocks)
        const due = tail.filter(({ index }) => index >= from)
        for (let at = 0; at < due.length; at += pageEntries) await deliver(due.slice(at, at + pageEntries))
      },
      get: async (index) => tail[index - operations.length] ?? (await operations.get(index)),
      readIndex: async () => operations.length + tail.length,
      length: operations.length + tail.length,
      // A state from a peer may be ahead of the operations that were still to come: it is what there is.
      storedLength: Number.MAX_SAFE_INTEGER,
      floor: operations.floor,
      term: 0,
      featureLevel: tail.at(-1)?.featureLevel ?? operations.featureLevel,
      propose: () => Promise.reject(new StoreError('NoQuorum', 'the log is read-only')),
      flush: async () => {},
      clear: async () => {},
      async close() {
        await operations.close()
        await storage.close()
      },
    }
  } catch (error) {
    await storage.close()
    throw error
  }
}

/** Entries that follow the operations, as blocks. */
async function readTail(
  operations: Operations,
  options: Pick<Parameters<typeof RaftLog.open>[0], 'storage' | 'secret' | 'cluster'>,
): Promise<{ tail: CommittedBlock[]; configuration: Configuration }> {
  const { length, lastTerm } = operations
  const base = { index: length, term: lastTerm, configuration: emptyConfiguration }
  const log = await RaftLog.open({ ...options, base })
  // Else the operations were fetched from peers, and this log ends before them.
  const follows = (await termAt(log, length)) === lastTerm
  const configuration = await newestConfiguration(log)
  const entries = follows ? (await log.entries()).filter(({ index }) => index > length) : []
  await log.close()
  let { timeMs, featureLevel } = operations
  const tail = entries.map(({ index, term, kind, data }) => {
    const command = kind === 'command' ? decodeCommand(data) : undefined
    if (command !== undefined) timeMs = timeAfter(timeMs, command)
    featureLevel = Math.max(featureLevel, command?.featureLevel ?? 0)
    return { index: index - 1, term, timeMs, featureLevel, payload: command?.payload ?? new Uint8Array() }
  })
  return { tail, configuration }
}
