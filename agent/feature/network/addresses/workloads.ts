import { isMuted } from '../../../../api/object/health/alerts-opt-out.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { matchesLabelSelector } from '../../../../api/resource/selection/selector.ts'
import { daemonsets, deployments, services, statefulsets } from '../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { AddressState } from './shared/address-state.ts'

interface Workload extends KubernetesObject {
  spec?: { replicas?: number; template?: KubernetesObject }
  status?: { desiredNumberScheduled?: number }
}

/** The workloads that want at least one pod which the Service selects. */
export function workloadsBehind(
  { metadata, spec }: Service,
  view: Pick<ClusterView, 'list'>,
): { subject: string; object: KubernetesObject }[] {
  const matchLabels = spec?.selector ?? {}
  if (Object.keys(matchLabels).length === 0) return []
  const isBehind = (one: Workload): boolean =>
    !one.metadata?.deletionTimestamp &&
    (one.spec?.replicas ?? one.status?.desiredNumberScheduled ?? 0) > 0 &&
    matchesLabelSelector({ matchLabels }, one.spec?.template?.metadata?.labels)
  return [deployments, statefulsets, daemonsets].flatMap((ref) =>
    (view.list(ref, metadata!.namespace) as Workload[]).filter(isBehind).map((object) => ({
      subject: `${metadata!.namespace}/${ref.kind.toLowerCase()}/${object.metadata!.name}`,
      object,
    })),
  )
}

/** Completes the outage of an edge node, which does not see workloads. It is dropped if they have opted out of alerts. */
export function withWorkloads(outage: AddressState, view: Pick<ClusterView, 'get' | 'list'>): AddressState[] {
  const found = (outage.backends ?? []).flatMap((key) => {
    const [namespace = '', name = ''] = key.split('/')
    const service = view.get(services, namespace, name)?.object
    return service ? workloadsBehind(service as Service, view) : []
  })
  const areMuted = found.length > 0 && found.every(({ object }) => isMuted(object))
  return areMuted ? [] : [{ ...outage, workloads: found.map(({ subject }) => subject) }]
}
