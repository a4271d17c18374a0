/** Decides which of the source's objects are left out. */

import { CommandError, usageStatus } from '../../../../framework/command.ts'
import { chartOfK3sBinding } from '../../helm/index.ts'
import { at, claimKeyOf, crdType, type Item, keyOf, nameOf } from './item.ts'
import { systemComponentTest } from './system-components.ts'

export type Omission = 'system' | 'generated' | 'finished' | 'deleted' | 'skipped' | 'unsupported'

export function omissionsOf(items: readonly Item[], skips: readonly string[] = []): Map<Item, Omission> {
  const names = new Set(items.map(nameOf))
  const unknown = skips.find((skip) => !names.has(skip))
  if (unknown !== undefined)
    throw new CommandError(
      `--skip ${unknown}: the source has no such object: write it as the plan does, such as namespace/shop or secret/shop/password`,
      usageStatus,
    )
  const byKey = new Map(items.map((item) => [keyOf(item), item]))
  const byUid = new Map(items.map((item) => [item.object.metadata.uid, item]))
  const isSystem = systemComponentTest(items)
  const decided = new Map<Item, Omission | undefined>()

  function inherited({ type, object }: Item): Omission | undefined {
    const { namespace, ownerReferences = [] } = object.metadata
    const owners = ownerReferences.filter(({ kind }) => kind !== 'Addon').map(({ uid }) => decide(byUid.get(uid)))
    const required = requiredKeysOf({ type, object }).map((key) => decide(byKey.get(key)))
    const isClaimed = type === 'persistentvolumes' && byUid.has(at(object, 'spec.claimRef.uid'))
    return (
      decide(byKey.get(`namespaces//${namespace}`)) ??
      (decide(byKey.get(`${crdType}//${type}`)) === 'skipped' ? 'skipped' : undefined) ??
      (isClaimed ? decide(byKey.get(claimKeyOf(object))) : undefined) ??
      (required.every(Boolean) ? required[0] : undefined) ??
      (owners.every(Boolean) ? owners[0] : undefined)
    )
  }

  function decide(item: Item | undefined): Omission | undefined {
    if (!item) return undefined
    if (decided.has(item)) return decided.get(item)
    // Owner references can form a cycle.
    decided.set(item, undefined)
    if (skips.includes(nameOf(item))) decided.set(item, 'skipped')
    else decided.set(item, isSystem(item) ? 'system' : (inherited(item) ?? ownOmission(item, byKey)))
    return decided.get(item)
  }

  return new Map(items.filter(decide).map((item) => [item, decided.get(item)!]))
}

/**
 * Without all of these, the object does harm: a webhook refuses requests, an APIService blocks the deletion of namespaces,
 * a HelmChart installs its application without the data, and a binding grants cluster-admin to a free name.
 */
function requiredKeysOf({ type, object }: Item): string[] {
  const serviceKey = (parent: unknown) => `services/${at(parent, 'service.namespace')}/${at(parent, 'service.name')}`
  if (type === 'helmcharts.helm.cattle.io') return [`namespaces//${at(object, 'spec.targetNamespace')}`]
  if (type === 'apiservices.apiregistration.k8s.io') return [serviceKey(object.spec)]
  if (type.endsWith('.admissionregistration.k8s.io'))
    return (at<object[]>(object, 'webhooks') ?? []).map((webhook) => serviceKey(at(webhook, 'clientConfig')))
  const chart = type === 'clusterrolebindings.rbac.authorization.k8s.io' && chartOfK3sBinding(object)
  return chart ? [`helmcharts.helm.cattle.io/${chart}`] : []
}

function ownOmission({ type, object }: Item, byKey: ReadonlyMap<string, Item>): Omission | undefined {
  const { name, namespace, labels = {}, ownerReferences = [], deletionTimestamp } = object.metadata
  const controller = ownerReferences.find((owner) => owner.controller)?.kind
  const generatedIf = (condition: unknown) => (condition ? 'generated' : undefined)
  const phase = at(object, 'status.phase') ?? ''
  // A deleted PV or PVC stays bound for as long as it is in use, and its data is still needed.
  if (deletionTimestamp && phase !== 'Bound') return 'deleted'
  switch (type) {
    case 'pods':
      return (
        generatedIf(controller) ??
        (at(object, 'spec.restartPolicy') === 'Always' && phase !== 'Failed' ? undefined : 'finished')
      )
    case 'replicasets.apps':
      return generatedIf(controller === 'Deployment')
    case 'controllerrevisions.apps':
      return generatedIf(controller === 'StatefulSet' || controller === 'DaemonSet')
    case 'jobs.batch':
      return generatedIf(controller === 'CronJob')
    case 'helmcharts.helm.cattle.io':
      return at(object, 'spec.chart')?.includes('%{KUBERNETES_API}%') || at(object, 'spec.jobImage')
        ? 'unsupported'
        : undefined
    case 'configmaps':
      return generatedIf(name === 'kube-root-ca.crt')
    case 'endpoints': {
      const service = byKey.get(`services/${namespace}/${name}`)
      return generatedIf(!service || at(service.object, 'spec.selector'))
    }
    case 'endpointslices.discovery.k8s.io':
      return generatedIf(labels['endpointslice.kubernetes.io/managed-by']?.endsWith('-controller.k8s.io'))
    case 'persistentvolumes':
      return phase === 'Released' && at(object, 'spec.persistentVolumeReclaimPolicy') === 'Delete'
        ? 'deleted'
        : undefined
    default:
      return undefined
  }
}
