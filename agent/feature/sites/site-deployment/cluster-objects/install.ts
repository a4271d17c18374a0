/** Installs a stack's cluster-scoped objects once an administrator has approved them. It deletes only ClusterRoleBindings. */
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { clusterrolebindings, configmaps, namespaces } from '../../../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { ClusterRoleBinding, Subject } from '../../../../../api/schema/generated/types/rbac-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { isDeleting, keyFor, nameOf } from '../../../../control/object/meta.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import { createCrds } from '../crds/install.ts'
import { isCrd } from '../crds/read.ts'
import { resourceOf } from '../shared/resource-of.ts'
import { StackError, stackLabel, stackOf } from '../shared/stack.ts'
import { approvalsName, isApproved } from './approvals.ts'
import {
  installedAnnotation,
  isBinding,
  isInstalled,
  mergedSubjects,
  objectsFor,
  proposalName,
  readProposal,
  titleOf,
} from './proposal.ts'

const fieldManager = 'site-stack-controller'

/**
 * Serves the request of Helm in one site's namespace. Returns the digest of the objects if it has just installed them. Throws StackError
 * or the API's refusal.
 */
export async function installClusterObjects(
  context: ControlContext,
  writer: Writer,
  stack: string,
  namespace: string,
): Promise<string | undefined> {
  const stored = context.informers.of(configmaps)
  const request = stored.get(keyFor(namespace, proposalName))
  if (!request || isInstalled(request)) return undefined
  const proposal = readProposal(request)
  if (!isApproved(stored.get(keyFor(settingsNamespace, approvalsName))?.data, stack, proposal.digest))
    throw new StackError(
      `its cluster-scoped objects need the approval of a cluster administrator: run skein rollouts ${stack} --review`,
    )
  const objects = objectsFor(proposal, namespace)
  const crds = objects.filter(isCrd) as unknown as CustomResourceDefinition[]
  if ((await createCrds(context, writer, stack, crds)).isWaiting) return undefined
  const others = objects.filter((one) => !isCrd(one))
  // All are checked first, so that no binding gets a role that belongs to somebody else.
  for (const write of await Promise.all(others.map((one) => prepare(context, stack, namespace, one)))) await write()
  const annotations = { [installedAnnotation]: proposal.digest }
  await writer.update(configmaps, { ...request, metadata: { ...request.metadata, annotations } })
  return proposal.digest
}

async function prepare(
  context: ControlContext,
  stack: string,
  namespace: string,
  object: ApiObject,
): Promise<() => Promise<unknown>> {
  const ref = resourceOf(object, context.informers.crdOutlines()) as ResourceRef<ApiObject> | undefined
  if (ref?.namespaced !== false)
    throw new StackError(`${titleOf(object)} is of no cluster-scoped kind: check its apiVersion and its CRD`)
  const api = context.client.as(`system:skein:${fieldManager}`).resource(ref)
  const present = await api.get(nameOf(object)).catch(ignoreNotFound)
  if (present && stackOf(present) !== stack)
    throw new StackError(`another ${titleOf(object)} exists: to have it replaced, label it ${stackLabel}=${stack}`)
  const labels = { ...object.metadata.labels, [stackLabel]: stack }
  const wanted: ApiObject = { ...object, metadata: { ...object.metadata, labels } }
  if (isBinding(object)) {
    const sites = context.informers.of(namespaces).list()
    const otherSites = sites.flatMap((one) => (stackOf(one) === stack && nameOf(one) !== namespace ? nameOf(one) : []))
    const [own, added] = [object, present].map((one) => (one?.subjects ?? []) as Subject[])
    wanted.subjects = mergedSubjects(own!, added!, otherSites)
  }
  // A copy without the undefined fields.
  const body = JSON.parse(JSON.stringify(wanted))
  return () => api.patch(nameOf(object), body, { type: 'apply', fieldManager, force: true })
}

/** Call it when a site has become Ready with a new version. Until then, the site's earlier pods may need what that version drops. */
export async function unbindDropped(
  { informers }: ControlContext,
  writer: Writer,
  stack: string,
  namespace: string,
): Promise<void> {
  const requestedBy = (site: string): string[] => {
    const request = informers.of(configmaps).get(keyFor(site, proposalName))
    try {
      return request ? objectsFor(readProposal(request), site).filter(isBinding).map(nameOf) : []
    } catch (error) {
      // Helm has not written this, and a site's editor must not be able to hold up the rollout.
      if (error instanceof StackError) return []
      throw error
    }
  }
  const own = requestedBy(namespace)
  const isOfHelm = (one: ClusterRoleBinding): boolean =>
    'meta.helm.sh/release-name' in (one.metadata?.annotations ?? {})
  const dropped = informers
    .of(clusterrolebindings)
    .list()
    .filter((one) => stackOf(one) === stack && !own.includes(nameOf(one)) && !isOfHelm(one))
  if (dropped.length === 0) return
  const sites = informers
    .of(namespaces)
    .list()
    .flatMap((one) => (stackOf(one) === stack ? nameOf(one) : []))
  const requested = new Set(sites.flatMap(requestedBy))
  for (const binding of dropped) {
    const subjects = (binding.subjects ?? []).filter((one) => one.namespace !== namespace)
    const isUsed = requested.has(nameOf(binding)) || subjects.some((one) => sites.includes(one.namespace ?? ''))
    if (!isUsed) await writer.delete(clusterrolebindings, binding)
    else if (subjects.length < (binding.subjects?.length ?? 0))
      await writer.update(clusterrolebindings, { ...binding, subjects })
  }
}

/** Whoever creates a deleted namespace again must not inherit its permissions. */
export async function unbindDeletedSites({ informers }: ControlContext, writer: Writer, stack: string): Promise<void> {
  const isGone = ({ kind, namespace = '' }: Subject): boolean => {
    const stored = informers.of(namespaces).get(namespace)
    return kind === 'ServiceAccount' && (!stored || isDeleting(stored))
  }
  for (const binding of informers.of(clusterrolebindings).list()) {
    if (stackOf(binding) !== stack || !binding.subjects?.some(isGone)) continue
    await writer.update(clusterrolebindings, { ...binding, subjects: binding.subjects.filter((one) => !isGone(one)) })
  }
}
