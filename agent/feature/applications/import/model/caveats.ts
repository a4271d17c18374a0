/** What will not work after the import, or will work differently. */
import { chartOfK3sBinding } from '../../helm/index.ts'
import { at, type Item, isFinishedJob, podSpecOf } from './item.ts'
import { nodeCaveats } from './node-caveats.ts'
import type { Omission } from './selection.ts'
import { poolAddressesOf } from './services.ts'
import { isSystemType } from './system-components.ts'
import { nodeVolumeOf } from './volume.ts'

const sourcePaths = ['/var/lib/rancher/', '/etc/rancher/', '/run/k3s/', '/etc/kubernetes/']

export function omissionCaveat(item: Item, omission: Omission): string | undefined {
  const { type, object } = item
  const { name, labels, ownerReferences } = object.metadata
  if (omission === 'skipped' && object.kind.endsWith('WebhookConfiguration'))
    return 'is skipped, so it no longer checks or changes objects'
  if (type === 'pods' && ownerReferences?.[0]?.kind === 'Node' && labels?.tier !== 'control-plane')
    return "is a static pod, and is left out: copy its file to Skein's folder for static pods if you still need it"
  if (omission === 'skipped')
    return type === 'persistentvolumeclaims'
      ? 'is skipped with its data. A StatefulSet would create an empty PVC in its place'
      : undefined
  if (type === 'persistentvolumeclaims') return `is left out with its data (${omission})`
  if (omission === 'finished' && !['Succeeded', 'Failed'].includes(at(object, 'status.phase') ?? ''))
    return 'is left out, because it runs only once and may have finished since it was saved'
  if (omission === 'unsupported' && object.kind === 'HelmChart')
    return "is left out, because it uses jobImage or k3s's static charts. Its release is imported"
  if (omission !== 'system') return undefined
  const pool = type === 'services' && poolAddressesOf(object)
  if (pool) return `is left out, so its address ${pool.addresses} is not kept: update DNS records and port forwarding`
  if (isSystemType(type) && object.kind.endsWith('NetworkPolicy'))
    return 'will not be enforced: write it as a Kubernetes NetworkPolicy'
  if (name === 'coredns-custom') return "is left out, because Skein's DNS server does not read CoreDNS's configuration"
  if (object.kind === 'HelmChartConfig') return 'is left out, because a built-in component replaces this chart'
  return undefined
}

export function* caveatsOf(item: Item, omittedNames: ReadonlySet<string>): Generator<string> {
  const { type, object } = item
  const { volumes = [], runtimeClassName } = podSpecOf(item) ?? {}
  for (const path of volumes.flatMap(({ hostPath }) => hostPath?.path ?? [])) {
    if (sourcePaths.some((start) => `${path}/`.startsWith(start)))
      yield `mounts ${path}, which belongs to the old cluster: change the path`
    else if (!/^\/(?:proc|sys|dev|run|usr|lib|lib64|var\/log|var\/run|etc\/localtime|)\//.test(`${path}/`))
      yield `mounts the host path ${path}, which is not copied`
  }
  if (omittedNames.has(`runtimeclass/${runtimeClassName}`))
    yield `needs the RuntimeClass ${runtimeClassName}: set up that runtime in Skein`
  if (type === 'jobs.batch' && !isFinishedJob(object))
    yield 'had not finished, and is imported suspended: set spec.suspend to false to run it from the start'
  if (type === 'deployments.apps' && object.spec!.paused)
    yield 'is paused, and gets no pods until you resume its rollout'
  if (type === 'secrets' && object.type === 'kubernetes.io/service-account-token')
    yield 'gets a new token: update the clients outside the cluster'
  const volume = nodeVolumeOf(item)
  if (volume?.path.startsWith('/var/lib/rancher/') && !volume.isCopied)
    yield `is not copied, and k3s-uninstall.sh deletes ${volume.path}: move the data to a new PVC before you uninstall k3s`
  else if (type === 'persistentvolumes' && !volume?.isCopied)
    yield "is not copied. Skein's pods will write to the same storage as the source's, and its reclaim policy becomes Retain"
  if (object.kind === 'VolumeSnapshot')
    yield 'loses the link to its content: register the snapshot again as a pre-provisioned one'

  if (object.kind === 'MutatingWebhookConfiguration' && JSON.stringify(object.webhooks ?? []).includes('"pods"'))
    yield 'is created after the workloads: restart the pods that it should change'
  if (
    /^(?:IngressRoute(?:TCP|UDP)|TraefikService|TLSStore)$/.test(object.kind) &&
    omittedNames.has('helmchart/kube-system/traefik')
  )
    yield 'has no effect in the built-in proxy that replaces Traefik'
  if (object.kind === 'ClusterRoleBinding' && chartOfK3sBinding(object))
    yield 'gives cluster-admin to anyone who can create pods beside its HelmChart, as in k3s: skip it if the chart needs only its own namespace'
  if (type === 'nodes') yield* nodeCaveats(object)
}
