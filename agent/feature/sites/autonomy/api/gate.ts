import { ApiError } from '../../../../../api/object/api-error.ts'
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { autonomyLabel, boundSiteOf, isAutonomous, siteOf } from '../../../../../api/object/site.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../../api/resource/admission.ts'
import {
  controllerrevisions,
  namespaces,
  nodes,
  pods,
  replicasets,
} from '../../../../../api/schema/generated/resources.ts'
import type { ControllerRevision, StatefulSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isSameButForRestart } from '../../../../control/controller/statefulset/restart.ts'
import {
  authenticationConfigMap,
  changesBackupDestinations,
  settingsNamespace,
} from '../../../../framework/settings.ts'

const mergeable = new Set(['apps/deployments', '/configmaps', '/secrets'])

/** By `group/resource`, or by group. */
const reasons = new Map([
  ['/services', 'the addresses and ports of Services are allocated for the whole cluster'],
  ['/persistentvolumeclaims', 'volumes are bound for the whole cluster'],
  ['apps/statefulsets', 'a StatefulSet can only be restarted there, and only in a protected namespace of the site'],
  ['batch', 'a Job could run on both sides of the cut'],
  ['coordination.k8s.io', 'a Lease could get a holder on each side of the cut'],
  ['rbac.authorization.k8s.io', 'permissions are decided for the whole cluster'],
])

/**
 * Refuses the writes of clients that could not be merged into main. Add it to a branch's admission before the server's plugins, so
 * that no webhook is called for a refused write.
 */
export function branchGate(siteName: string): AdmissionPlugin {
  return {
    name: 'BranchGate',
    seesAll: true,
    mutate(request) {
      const reason = request.context.isTrusted ? undefined : refusalOf(request, siteName)
      if (reason === undefined) return
      const { group, resource } = request.definition
      const message = `site ${siteName} is cut off, and ${reason}: repeat the request when the site is connected again`
      throw new ApiError(403, 'Forbidden', message, { group, kind: resource, name: request.name })
    },
  }
}

function refusalOf(request: AdmissionRequest, siteName: string): string | undefined {
  const { operation, definition, subresource, namespace, current, view } = request
  const resource = `${definition.group}/${definition.resource}`
  // These store nothing.
  if (operation === 'CONNECT' || subresource === 'token') return undefined
  if (!definition.namespaced) return `${definition.resource} belong to the whole cluster`
  if (!isAutonomous(view.get(namespaces, '', namespace)?.object)) {
    return `namespace ${namespace} does not have the label ${autonomyLabel}=site`
  }
  // Only main checks the additional permission for this ConfigMap, and it trusts a merge.
  if (
    resource === '/configmaps' &&
    namespace === settingsNamespace &&
    request.object?.metadata.name === authenticationConfigMap
  )
    return 'authentication is configured for the whole cluster'
  if (changesBackupDestinations(request)) return 'backup destinations are configured for the whole cluster'
  if (resource === '/pods' && (operation === 'DELETE' || subresource === 'eviction'))
    return podRefusal(request, siteName)
  if (resource === 'apps/statefulsets' && isBound(request, siteName) && isRestart(request))
    return restartRefusal(request, siteName)
  if (!mergeable.has(resource)) {
    const reason = reasons.get(resource) ?? reasons.get(definition.group)
    return reason ?? 'only Deployments, ConfigMaps and Secrets can be changed there'
  }
  if (operation === 'DELETE') return `other sites may still use this ${definition.kind}`
  if (subresource !== '' && subresource !== 'scale') return `a change of the ${subresource} would not be merged`
  // Removing the last finalizer would delete it.
  return current?.metadata.deletionTimestamp ? `this ${definition.kind} is being deleted` : undefined
}

/** The site log then keeps a StatefulSet's pod from running twice. */
const isBound = ({ namespace, view }: AdmissionRequest, siteName: string): boolean =>
  boundSiteOf(view.get(namespaces, '', namespace)?.object) === siteName

function isRestart({ operation, subresource, current, object }: AdmissionRequest): boolean {
  return (
    operation === 'UPDATE' &&
    subresource === '' &&
    !current?.metadata.deletionTimestamp &&
    isSameButForRestart(current, object)
  )
}

function restartRefusal(request: AdmissionRequest, siteName: string): string | undefined {
  const { namespace, name: setName, current, view } = request
  const { currentRevision = '', updateRevision = '' } = (current as StatefulSet).status ?? {}
  const [from, to] = [currentRevision, updateRevision].map(
    (name) => (view.get(controllerrevisions, namespace, name)?.object as ControllerRevision | undefined)?.data,
  )
  if (!isSameButForRestart(from, to))
    return 'the rollout of this StatefulSet is unfinished, so only deleting a pod restarts it'
  return view
    .list(pods, namespace)
    .filter((pod) => controllerName(pod, 'StatefulSet') === setName)
    .map((pod) => ordinalRefusal(pod as Pod, request, siteName))
    .find(Boolean)
}

/** Why a StatefulSet's pod could run twice, or would get no successor before the site is connected. */
function ordinalRefusal({ metadata, spec }: Pod, { view }: AdmissionRequest, siteName: string): string | undefined {
  const node = view.get(nodes, '', spec?.nodeName ?? '')?.object
  // The site log has no record of such a pod.
  if (spec?.nodeName && (!node || siteOf(node) !== siteName || isEdgeNode(node)))
    return `pod ${metadata?.name} runs on node ${spec.nodeName}, which is not a full peer of the site`
  if (spec?.resourceClaims?.length || spec?.volumes?.some(({ ephemeral }) => ephemeral))
    return `a new pod ${metadata?.name} could not get its ResourceClaim or ephemeral volume there`
  return undefined
}

function podRefusal(request: AdmissionRequest, siteName: string): string | undefined {
  const { namespace, name, view } = request
  const pod = view.get(pods, namespace, name)?.object
  // The request fails with NotFound.
  if (pod === undefined) return undefined
  if (controllerName(pod, 'StatefulSet') && isBound(request, siteName))
    return ordinalRefusal(pod as Pod, request, siteName)
  const replicaSet = view.get(replicasets, namespace, controllerName(pod, 'ReplicaSet') ?? '')?.object
  if (controllerName(replicaSet, 'Deployment') === undefined)
    return "only a Deployment's pods, and a StatefulSet's pods in a protected namespace, can be replaced there"
  const nodeName = pod.spec?.nodeName as string | undefined
  const isHere = !nodeName || siteOf(view.get(nodes, '', nodeName)?.object) === siteName
  return isHere ? undefined : `this pod runs on node ${nodeName} in another site`
}

function controllerName(object: ApiObject | undefined, kind: string): string | undefined {
  const owner = object?.metadata?.ownerReferences?.find(({ controller }) => controller)
  return owner?.kind === kind && owner.apiVersion === 'apps/v1' ? owner.name : undefined
}
