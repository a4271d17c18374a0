import type { Store } from '../../../../mesh/store/store.ts'
import { writePending } from './pending-files.ts'
import type { Kind, UserChange } from './records.ts'
import { userKeys } from './state.ts'

/**
 * Turns the revocations in a state that this node is about to give up into pending changes. The node commits them in the
 * cluster that it joins, unless that has a later record, so a restore from an older backup does not undo them.
 */
export async function keepRevocations(store: Pick<Store, 'list'>, pendingDirectory: string): Promise<void> {
  for (const kind of ['certificate', 'revoked', 'revokedName'] satisfies Kind[]) {
    const prefix = `${userKeys.prefix}${kind}/`
    for (const entry of (await store.list(prefix)).entries) {
      const value: UserChange['value'] = JSON.parse(Buffer.from(entry.value).toString())
      // Without its record, a certificate that root has issued in place of a revoked one would be revoked too.
      const isKept = 'isSet' in value ? value.isSet : value.exemptFromMs !== undefined
      const subject = decodeURIComponent(entry.key.slice(prefix.length))
      if (isKept) await writePending(pendingDirectory, { kind, subject, value })
    }
  }
}
