import { parseMessage } from '../../../../../api/object/trailers.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { isDeletion, isReversal, type Outline } from '../model/origins.ts'
import { nameOf } from '../model/stored-object.ts'
import type { Plan } from './plan/plan.ts'

// Helm's requests carry nothing that ties them to one run, so an undo cannot take a whole install or upgrade back.

/** The release whose record this is: Helm keeps a Secret or ConfigMap for each revision. */
function releaseOf(key: string): { release: string; namespace: string } | undefined {
  const { resource, namespace = '', name = '' } = nameOf(key) ?? {}
  const [, release] = /^sh\.helm\.release\.v1\.(.+)\.v\d+$/.exec(name) ?? []
  return release && (resource === 'secrets' || resource === 'configmaps') ? { release, namespace } : undefined
}

/**
 * Throws AdminRefusal for an undo that would take back only a part of what Helm did. Reverting the record of a release alone
 * leaves it `pending-upgrade`, which blocks all further upgrades. `isWhole`: the user asked for the whole command.
 */
export function refusePartOfHelmRun(plan: Plan, operation: Outline, isWhole: boolean): void {
  const { tool = '', session } = parseMessage(operation.message)
  if (session !== undefined || isReversal(operation)) return
  const record = releaseOf(operation.changes[0]?.key ?? '')
  // Programs that embed Helm, such as Flux and Terraform, are recognised by the records that they write.
  if (!/^helm$/i.test(tool) && (record === undefined || isDeletion(operation))) return
  if (record === undefined && !isWhole) {
    plan.notes.add('Helm made this change and will not know of the undo: helm rollback reverts a whole upgrade')
    return
  }
  const { release = 'RELEASE', namespace = 'NAMESPACE' } = record ?? {}
  throw new AdminRefusal(
    `revision ${operation.revision} is one step of a Helm run, which undo cannot revert as a whole: use helm rollback ${release} -n ${namespace}, or skein restore --to a time before that run`,
  )
}

/** A restore to a moment in the middle of a Helm run brings back a record that locks the release. */
export function notePendingReleases(plan: Plan): void {
  for (const { key, wanted } of plan.steps.values()) {
    const record = releaseOf(key)
    const status = wanted?.metadata.labels?.status
    if (record === undefined || !status?.startsWith('pending-')) continue
    plan.note(
      key,
      `goes back to ${status}, which blocks helm upgrade: choose a time before or after that Helm run, or run helm rollback ${record.release} -n ${record.namespace} afterwards`,
    )
  }
}
