/** What the store says about its own encryption, as JSON. The keys are outside `mesh/`, so they survive a restore. */
import type { Revision, Store } from '../../../mesh/store/store.ts'
import { type KeyWriter, keyWriter, type StoreKeys } from '../../framework/state/store-keys.ts'

export const recordPrefix = 'encryption/'
/** Enables the encryption. It exists before any feature starts. */
export const settingsKey = `${recordPrefix}settings`
export const erasureKey = (nodeKey: string): string => `${recordPrefix}erased/${nodeKey}`

export const encryptionKeys: StoreKeys = {
  kind: 'keys',
  prefix: recordPrefix,
  about: 'Whether Secrets are encrypted, and which nodes have erased their unencrypted history.',
  rewrites: ['registry/core/secrets/', 'branch/conflict'],
}

export interface EncryptionSettings {
  /** When the last unencrypted value was rewritten: 0 if there never was one, absent while some remain. */
  completedMs?: number
  /** Whether each node has to erase its unencrypted history. It does so once for each revision of the settings. */
  forgetsHistory?: boolean
}

/** A node's report that it has erased its unencrypted history. */
export interface Erasure {
  settingsRevision: Revision
  /** Copies of earlier states on that node, which are kept for an administrator. */
  leftovers: string[]
}

/** Writes single keys in the name of the encryption feature. */
export class EncryptionWriter {
  readonly #write: KeyWriter

  constructor(store: Pick<Store, 'commit'>, nodeName: string) {
    this.#write = keyWriter(encryptionKeys, store, nodeName)
  }

  /** With a `revision`, it throws PreconditionFailed if the key has changed since. */
  async put(
    message: string,
    key: string,
    value: Uint8Array | EncryptionSettings | Erasure,
    revision?: Revision,
  ): Promise<void> {
    const changes = [{ key, value: value instanceof Uint8Array ? value : Buffer.from(JSON.stringify(value)) }]
    await this.#write(changes, { message, preconditions: revision === undefined ? [] : [{ key, revision }] })
  }
}

export async function readRecord<T extends EncryptionSettings | Erasure>(
  store: Pick<Store, 'get'>,
  key: string,
): Promise<{ record: T; revision: Revision } | undefined> {
  const entry = await store.get(key)
  return entry && { record: JSON.parse(Buffer.from(entry.value).toString()), revision: entry.revision }
}
