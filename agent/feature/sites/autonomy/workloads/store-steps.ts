import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { storedBytes } from '../../../../../api/resource/cache/item.ts'
import { objectKey } from '../../../../../api/resource/cache/key.ts'
import type { TransactionDraft } from '../../../../../api/resource/definition.ts'
import { pods } from '../../../../../api/schema/generated/resources.ts'
import { apiVersionOf, nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import type { Step } from './facts.ts'

const user = 'system:skein:site-workloads'

/** Writes bypass admission, because an adopted object keeps its uid and status, and was admitted when it was created. */
export async function takeStoreStep(api: LocalApi, step: Extract<Step, { type: 'write' | 'delete' }>): Promise<void> {
  if (step.type === 'delete') {
    const { pod } = step
    await api
      .client(user)
      .resource(pods, namespaceOf(pod))
      .delete(nameOf(pod), { preconditions: { uid: uidOf(pod) } })
    return
  }
  const draft: TransactionDraft = { preconditions: [], changes: [] }
  for (const { ref, before, after } of step.writes) {
    const object = (before ?? after)!
    const key = objectKey(ref, namespaceOf(object), nameOf(object))
    draft.preconditions.push({ key, revision: Number(before?.metadata?.resourceVersion ?? 0) })
    const typed = after && { ...after, kind: ref.kind, apiVersion: apiVersionOf(ref) }
    draft.changes.push({ key, value: typed ? storedBytes(typed as ApiObject) : null })
  }
  const context = { user: { name: user, groups: [] }, isTrusted: true, warn() {} }
  const committed = await api.registry.commit({ ...draft, class: 'durable' }, context, step.id)
  if (committed) await api.registry.cache.waitFor(committed.revision)
}
