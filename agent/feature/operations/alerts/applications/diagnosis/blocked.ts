/** What blocks a deletion, a drain or requests to the API. */
import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { matchesLabelSelector } from '../../../../../../api/resource/selection/selector.ts'
import { apiservices, poddisruptionbudgets, pods } from '../../../../../../api/schema/generated/resources.ts'
import type { APIService } from '../../../../../../api/schema/generated/types/apiregistration-v1.ts'
import type { Namespace, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { ObjectMeta } from '../../../../../../api/schema/generated/types/meta-v1.ts'
import { nameOf } from '../../../../../control/object/meta.ts'
import { isActive, isFinished, isReady, podCondition } from '../../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { type Diagnosis, firstOf, type Objects, ownerOf, ownFault, safe } from './objects.ts'

/** Built-in controllers remove these, and some of them protect data. */
const isBuiltIn = (finalizer: string): boolean =>
  /^(orphan|foregroundDeletion|kubernetes)$|(^|\.)(kubernetes\.io|skein\.local)\//.test(finalizer)

/** @param resource as kubectl names it, such as `pod` or `certificates.cert-manager.io` */
export function blockingFinalizer(resource: string, { metadata }: KubernetesObject): Diagnosis | undefined {
  const { name, namespace, finalizers = [], deletionTimestamp }: ObjectMeta = metadata!
  const index = finalizers.findIndex((one) => !isBuiltIn(one))
  if (!deletionTimestamp || index < 0) return undefined
  const [called, value, path] = [`${resource}/${safe(name)}`, safe(finalizers[index]), `/metadata/finalizers/${index}`]
  const patch = JSON.stringify([
    { op: 'test', path, value },
    { op: 'remove', path },
  ])
  return ownFault(
    `${called} waits for the finalizer ${value}`,
    `start the controller of that finalizer, or skip its clean-up with kubectl patch ${called}${namespace ? ` -n ${namespace}` : ''} --type=json -p '${patch}'`,
  )
}

/** @param objects those of the object's namespace, or of the Namespace itself */
export function blockedDeletion(objects: Objects, resource: string, object: KubernetesObject): Diagnosis | undefined {
  if (!object.metadata?.deletionTimestamp) return undefined
  const { name = '', namespace } = object.metadata
  if (resource === 'namespaces')
    return blockedNamespace(objects, object as Namespace) ?? blockingFinalizer(resource, object)
  const isUser = (pod: Pod) => pod.spec?.nodeName && !isFinished(pod) && claimNamesOf(pod).includes(name)
  const user = resource === 'persistentvolumeclaims' ? objects.list(pods)?.find(isUser) : undefined
  if (!user) return blockingFinalizer(resource, object)
  if (user.metadata?.deletionTimestamp) return blockingFinalizer('pod', user)
  return ownFault(
    `the pod ${nameOf(user)} still uses it`,
    `to keep its data, find the deletion with skein log pvc/${name} -n ${namespace} and undo it; to finish the deletion, run kubectl delete ${ownerOf(user)} -n ${namespace}`,
  )
}

function blockedNamespace(objects: Objects, { status }: Namespace): Diagnosis | undefined {
  const messageOf = (wanted: string): string =>
    status?.conditions?.find((one) => one.type === wanted && one.status === 'True')?.message ?? ''
  const [, group, version] = /server APIs: ([\w.-]+)\/(\w+)/.exec(messageOf('NamespaceDeletionDiscoveryFailure')) ?? []
  if (group) {
    const api = objects.get(apiservices, `${version}.${group}`)
    const remedy =
      (typeof api === 'object' && unavailableApi(api)?.remedy) || 'ask a cluster administrator to repair it'
    return { because: `the APIService ${version}.${group} is unavailable`, remedy }
  }
  return firstOf(
    messageOf('NamespaceContentRemaining').matchAll(/ ([a-z0-9-]{1,63})\.([a-z0-9.-]{0,253}) has /g),
    ([, resource, group]) => {
      const left = objects.list({ resource, group, namespaced: true } as ResourceRef) ?? []
      return firstOf(left, (one) => blockingFinalizer(group ? `${resource}.${group}` : resource!, one))
    },
  )
}

export const availabilityOf = ({ status }: APIService) => status?.conditions?.find(({ type }) => type === 'Available')

export function unavailableApi(api: APIService): Diagnosis | undefined {
  const { status, reason } = availabilityOf(api) ?? {}
  if (status !== 'False' || !api.spec?.service) return undefined
  return unservedBy(api.spec.service, reason === 'ServiceNotFound', `apiservice/${safe(nameOf(api))}`)
}

/** @param registration the APIService or webhook configuration that sends requests to the Service */
export function unservedBy(
  service: { namespace?: string; name?: string },
  isMissing: boolean,
  registration: string,
): Diagnosis {
  const [namespace, name] = [safe(service.namespace), safe(service.name)]
  return isMissing
    ? ownFault(
        `its Service ${namespace}/${name} does not exist`,
        `install its server again, or remove the leftover with kubectl delete ${registration}`,
      )
    : {
        because: `its Service ${namespace}/${name} does not respond`,
        remedy: `see skein why service/${name} -n ${namespace}`,
      }
}

/** A budget whose other pods are only starting allows the eviction soon, and is no obstacle. */
export function blockedEviction(objects: Objects, pod: Pod): Diagnosis | undefined {
  if (!isActive(pod) || !isReady(pod) || ownerOf(pod).startsWith('daemonset/')) return undefined
  return firstOf(objects.list(poddisruptionbudgets) ?? [], ({ metadata, spec, status }) => {
    const covers = (one: Pod) => !!spec?.selector && matchesLabelSelector(spec.selector, one.metadata?.labels)
    if (!covers(pod) || status?.disruptionsAllowed !== 0) return undefined
    const isUnschedulable = (one: Pod) => covers(one) && podCondition(one, 'PodScheduled')?.status === 'False'
    const waiting = objects.list(pods)?.find(isUnschedulable)
    if (!waiting && (status.currentHealthy ?? 0) < (status.expectedPods ?? 0)) return undefined
    const { name, namespace } = metadata!
    return ownFault(
      `the PodDisruptionBudget ${namespace}/${name} forbids evicting the pod ${nameOf(pod)}${waiting ? ` while the pod ${nameOf(waiting)} cannot be scheduled` : ''}`,
      `accept the disruption with kubectl delete pod ${nameOf(pod)} -n ${namespace}, or end the drain with kubectl uncordon ${pod.spec!.nodeName}`,
    )
  })
}
