import type { ApiObject } from '../../../../../api/object/object.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { selectedNodeAnnotation } from '../../../../control/object/volume-match.ts'
import { keyOf, parsedObject } from './stored-object.ts'

/**
 * The node that last had the folder of a deleted PVC. An edge node's trash is searched only by name, and the PVC names no node
 * once its volume has come back from the trash or from a backup.
 */
export async function lastNodeOf(
  past: TransactionHistory,
  now: Revision,
  claim: ApiObject,
): Promise<string | undefined> {
  const terms = (await lastVolumeOf(past, now, claim))?.spec?.nodeAffinity?.required?.nodeSelectorTerms
  const hostname = terms?.[0]?.matchExpressions?.find((one) => one.key === 'kubernetes.io/hostname')
  return hostname?.values?.[0] ?? claim.metadata.annotations?.[selectedNodeAnnotation]
}

/** The PV of a PVC just before its last change, which is its removal if it is gone. */
export async function lastVolumeOf(
  past: TransactionHistory,
  now: Revision,
  { spec }: Pick<ApiObject, 'spec'>,
): Promise<PersistentVolume | undefined> {
  const key = keyOf('persistentvolumes', '', String(spec?.volumeName))
  const [last] = await past.before(now + 1, 1, [{ from: key, to: key }])
  return (
    last && (parsedObject((await past.valuesAt([key], last.revision - 1))[0]?.value) as PersistentVolume | undefined)
  )
}
