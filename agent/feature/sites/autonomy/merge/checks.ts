/** Main's current authorization and admission, applied to a change from a branch. */

import { notAllowed } from '../../../../../api/auth/authorizer.ts'
import { ApiError } from '../../../../../api/object/api-error.ts'
import { copyJson } from '../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { credentialOf } from '../../../../../api/object/user.ts'
import { storedBytes } from '../../../../../api/resource/cache/item.ts'
import { parseKey } from '../../../../../api/resource/cache/key.ts'
import type { TransactionDraft } from '../../../../../api/resource/definition.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { createObject, updateObject } from '../../../../../api/resource/write/write.ts'
import { maxValueBytes } from '../../../../../mesh/store/store.ts'
import { parsedObject, Staging } from '../../../data/history/index.ts'
import { changeableKindOf } from '../record/changeable-kinds.ts'
import type { BranchRulesOptions } from './options.ts'
import type { Refusal, SiteChange } from './site-change.ts'

export async function authorizationRefusal(
  { authorizer, checkCredential, isMember }: BranchRulesOptions,
  change: SiteChange,
): Promise<Refusal | undefined> {
  const { group, version, resource } = changeableKindOf(change.key)!
  const { namespace, name } = parseKey(change.key)!
  for (const { primary, user, before, subresource } of change.records) {
    if (!isMember(primary)) {
      return { reason: 'Forbidden', message: 'the node that recorded it was removed from the cluster' }
    }
    const message = await checkCredential?.(credentialOf(user))
    if (message) return { reason: 'Forbidden', message }
    const target = { user, isResource: true, path: '', group, version, resource, subresource, namespace, name }
    const requests = (before ? ['update', 'patch'] : ['create']).map((verb) => ({ ...target, verb }))
    if (!requests.some((request) => authorizer.authorize(request).allowed)) {
      return { reason: 'Forbidden', message: notAllowed(requests[0]!).message }
    }
  }
  return undefined
}

/**
 * Admits the merged object once for each author, because policies may depend on the user. Returns the last author's write, which
 * is not committed. Throws ApiError.
 */
export async function admit(
  registry: Registry,
  change: SiteChange,
  object: ApiObject,
  isNew: boolean,
): Promise<TransactionDraft> {
  const definition = registry.definitionOf(changeableKindOf(change.key)!)
  const { namespace, name } = parseKey(change.key)!
  const newestFirst = change.records.toReversed()
  const users = [...Map.groupBy(newestFirst, ({ user }) => JSON.stringify([user.name, user.groups])).values()]
  const subresource = newestFirst.every((record) => record.subresource === 'scale') ? 'scale' : ''
  const compute = () => copyJson(object)
  let draft!: TransactionDraft
  for (const records of users.toReversed()) {
    const staging = new Staging(registry, { user: records[0]!.user, dryRun: records !== users[0], warn() {} })
    const target = { definition, namespace, name, context: staging.context }
    if (isNew) await createObject(staging.registry, target, compute, { isApplied: true })
    else await updateObject(staging.registry, target, { subresource, verb: 'update', compute, isApplied: true })
    draft = staging.draft
    if (staging.isFull || draft.changes.some(({ value }) => value && value.length > maxValueBytes)) {
      throw new ApiError(413, 'RequestEntityTooLarge', `the merged object exceeds the limit of ${maxValueBytes} bytes`)
    }
  }
  if (isNew) keepIdentity(draft.changes.at(-1)!, object)
  return draft
}

/** Later records and owner references name the object by the uid that it got on the branch. */
function keepIdentity(write: TransactionDraft['changes'][number], { metadata: { uid, creationTimestamp } }: ApiObject) {
  const created = parsedObject(write.value)!
  write.value = storedBytes({ ...created, metadata: { ...created.metadata, uid, creationTimestamp } })
}

/** Whether admission may succeed later, as when a webhook was unreachable. */
export function isTransient({ code }: ApiError): boolean {
  return code >= 500 || code === 429
}

export function admissionRefusal({ after }: SiteChange, { message, code }: ApiError): Refusal {
  // A webhook or a policy may quote the values that it refuses.
  const hidden = `validation or admission on main refused it with status ${code}; keep the site's version to see the reason`
  return { reason: 'Rejected', message: after.kind === 'Secret' ? hidden : message }
}
