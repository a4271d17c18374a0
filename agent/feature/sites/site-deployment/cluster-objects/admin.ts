import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { configmaps, namespaces } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { maxLines, settingsNamespace } from '../../../../framework/settings.ts'
import { type ClusterObjects, StackError, stackOf } from '../shared/stack.ts'
import { approvalLine, approvalsName, approvalsSchema, isApproved } from './approvals.ts'
import { proposalName, readProposal } from './proposal.ts'

const configMapIn = (view: ClusterView, namespace: string, name: string): ConfigMap | undefined =>
  view.get(configmaps, namespace, name)?.object as ConfigMap | undefined

/** Each distinct set of cluster-scoped objects that the stack's sites have asked for. */
export function reviewClusterObjects(view: ClusterView, stack: string): ClusterObjects[] {
  const found = new Map<string, ClusterObjects>()
  for (const namespace of view
    .list(namespaces)
    .filter((one) => stackOf(one) === stack)
    .map(nameOf)) {
    const request = configMapIn(view, namespace, proposalName)
    try {
      if (!request) continue
      const { digest, objects } = readProposal(request)
      const approved = isApproved(configMapIn(view, settingsNamespace, approvalsName)?.data, stack, digest)
      found.set(digest, {
        digest,
        approved,
        namespaces: [...(found.get(digest)?.namespaces ?? []), namespace],
        objects,
      })
    } catch (error) {
      // The site's status reports it.
      if (!(error instanceof StackError)) throw error
    }
  }
  return [...found.values()]
}

export async function approveClusterObjects(localApi: LocalApi, stack: string, digest: string): Promise<void> {
  if (!reviewClusterObjects(localApi.registry.view(), stack).some((one) => one.digest === digest))
    throw new AdminRefusal(`no site asks for objects with this digest: run skein rollouts ${stack} --review again`)
  const api = localApi.client('system:skein:site-stack-approval').resource(configmaps, settingsNamespace)
  const stored = await api.get(approvalsName).catch(ignoreNotFound)
  if (isApproved(stored?.data, stack, digest)) return
  const approved = `${[stored?.data?.approved?.trimEnd(), approvalLine(stack, digest)].filter(Boolean).join('\n')}\n`
  if (approvalsSchema.inspect({ approved }).values.approved === undefined)
    throw new AdminRefusal(`the ConfigMap ${approvalsName} has ${maxLines} lines: remove old approvals from it`)
  const object = { metadata: { name: approvalsName }, ...stored, data: { ...stored?.data, approved } }
  await (stored ? api.update(object) : api.create(object))
}
