import type { Revocations } from '../../../../api/auth/revocations.ts'
import { ApiError } from '../../../../api/object/api-error.ts'
import { credentialOf } from '../../../../api/object/user.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../api/resource/admission.ts'
import type { Store } from '../../../../mesh/store/store.ts'
import { keyOf } from './records.ts'

/**
 * A node whose line is cut misses revocations, and a write that it has forwarded can reach the leader when the line returns.
 * The user's marks are therefore preconditions of that write.
 */
export function forwardedWriteGuard(store: Store, revocations: Revocations, isLeader: () => boolean): AdmissionPlugin {
  async function guard({ context, draft }: AdmissionRequest): Promise<void> {
    const credential = credentialOf(context.user)
    const { name, id } = credential
    const keys = [
      keyOf({ kind: 'revokedName', subject: name }),
      ...(id ? [keyOf({ kind: 'revoked', subject: id })] : []),
    ]
    const marks = await Promise.all(keys.map((key) => store.get(key)))
    if (marks.some(Boolean) && !(await revocations.stillAccepts(credential)))
      throw new ApiError(401, 'Unauthorized', `the credential of "${name}" was revoked`)
    draft.preconditions.push(...keys.map((key, index) => ({ key, revision: marks[index]?.revision ?? 0 })))
  }
  return {
    name: 'Revocations',
    validate(request) {
      const { isTrusted, isStaged, user } = request.context
      const isMachine = /^system:(serviceaccount|node):/.test(credentialOf(user).name)
      return isTrusted || isStaged || isMachine || isLeader() ? undefined : guard(request)
    },
  }
}
