/** The PVCs that a Helm upgrade or rollback has deleted, because the new revision lacks or renames them. */

import type { ApiObject } from '../../../../../api/object/object.ts'
import { parseMessage } from '../../../../../api/object/trailers.ts'
import type { TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { rangeBelow } from '../../../../../mesh/store/view/operations.ts'
import type { OperationPosition } from '../../../../../mesh/store/view/rows.ts'
import { releaseOf } from '../model/reconcilers.ts'
import { keyOf, parsedObject } from '../model/stored-object.ts'

/** Helm records each revision as pending before it changes anything. Returns that write, if an upgrade or rollback is under way. */
export async function pendingUpgrade(past: TransactionHistory, claim: ApiObject, namespace: string, at: Revision) {
  const release = releaseOf(claim)
  if (!release) return undefined
  const prefix = keyOf('secrets', namespace, `sh.helm.release.v1.${release}.v`)
  const [place] = await past.before(at, 1, [rangeBelow(prefix)])
  const operation = place && (await past.read(place))
  const key = operation?.changes.find((one) => one.key.startsWith(prefix))?.key
  const status = key && parsedObject((await past.valuesAt([key], place!.revision))[0]?.value)?.metadata.labels?.status
  return status === 'pending-upgrade' || status === 'pending-rollback' ? operation : undefined
}

const toolOf = ({ message }: { message?: string }) => parseMessage(message).tool?.toLowerCase()

/** A person may also delete the PVC by name while an upgrade hangs. */
export async function isDroppedByUpgrade(
  past: TransactionHistory,
  { place, object }: { place: OperationPosition; object: ApiObject },
): Promise<boolean> {
  const upgrade = await pendingUpgrade(past, object, object.metadata.namespace!, place.revision)
  const deletion = upgrade && (await past.read(place))
  if (!deletion || deletion.author.user !== upgrade.author.user) return false
  return toolOf(deletion) === toolOf(upgrade)
}
