import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { ErasableLog } from '../../../../mesh/log/committed-log.ts'
import { keyNumberOf } from '../../../../mesh/store/encryption/value-cipher.ts'
import type { ReplicatedStore } from '../../../../mesh/store/replicated/replicated.ts'
import type { Change } from '../../../../mesh/store/store.ts'
import {
  type EncryptionSettings,
  type EncryptionWriter,
  type Erasure,
  erasureKey,
  readRecord,
  settingsKey,
} from '../../../cluster/encryption/records.ts'
import { isSensitive } from '../../../cluster/encryption/secret-cipher.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'

interface EraserOptions {
  store: ReplicatedStore
  operations: ErasableLog
  writer: EncryptionWriter
  nodeKey: string
  directory: Pick<DataDirectory, 'view' | 'branch' | 'stateCopy'>
  isStopped(): boolean
}

/** Erases unencrypted Secrets from this node's files when the settings ask for it, and reports that in the store. */
export class Eraser {
  /** A report that fails, as it does without quorum, must not cause the files to be rewritten again. */
  #erasedRevision = 0

  constructor(private readonly options: EraserOptions) {}

  async eraseIfDue(): Promise<void> {
    const { store, operations, writer, nodeKey, directory, isStopped } = this.options
    const settings = await readRecord<EncryptionSettings>(store, settingsKey)
    if (!settings?.record.forgetsHistory || !settings.record.completedMs) return
    const reported = await readRecord<Erasure>(store, erasureKey(nodeKey))
    if (reported?.record.settingsRevision === settings.revision) return
    if (this.#erasedRevision !== settings.revision) {
      await store.past.erase(operations, ({ changes }) => {
        if (isStopped()) throw new Error('the node is stopping')
        return changes.some(isExposed)
      })
      this.#erasedRevision = settings.revision
    }
    const erasure = { settingsRevision: settings.revision, leftovers: leftoversIn(directory) }
    await writer.put('unencrypted history is erased', erasureKey(nodeKey), erasure)
  }
}

function isExposed({ key, value }: Change): boolean {
  return value !== null && isSensitive(key) && keyNumberOf(value) === 0
}

/**
 * Files that were set aside after damage or a recovery, or copied for a support bundle. They may be in use or the only copy of something,
 * so they are not deleted.
 */
export function leftoversIn({ view, branch, stateCopy }: EraserOptions['directory']): string[] {
  const pathsIn = (folder: string) => (existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [])
  const copies = [dirname(view), branch].flatMap(pathsIn).filter((path) => /\.(damaged|adopted)/.test(basename(path)))
  return [...copies, ...pathsIn(join(dirname(view), 'before')), ...(existsSync(stateCopy) ? [stateCopy] : [])]
}
