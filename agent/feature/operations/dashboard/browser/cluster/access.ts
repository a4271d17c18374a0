import type { Access } from '../../model/protocol.ts'
import { requestApi } from './request.ts'
import { useShared } from './shared.ts'

const apiVersion = 'authorization.k8s.io/v1'

export async function isAllowed(resourceAttributes: Access): Promise<boolean> {
  const body = { apiVersion, kind: 'SelfSubjectAccessReview', spec: { resourceAttributes } }
  const path = `/apis/${apiVersion}/selfsubjectaccessreviews`
  return (await requestApi<{ status: { allowed: boolean } }>(path, { body })).status.allowed
}

/** Whether to offer something to the user. Undefined until the node has responded, and true if no access is needed. */
export function useAllowed(access: Access | undefined): boolean | undefined {
  const key = access && `access ${JSON.stringify(access)}`
  return useShared<boolean | undefined>(key, access ? undefined : true, async (live) => {
    // A failed review hides nothing. The request itself is still authorized, and shows its own error.
    live.set(await isAllowed(access!).catch(() => true))
  })
}
