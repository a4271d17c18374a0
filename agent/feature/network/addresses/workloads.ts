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

const wantsPods = ({ metadata, spec, status }: Workload): boolean =>
  !metadata?.deletionTimestamp && (spec?.replicas ?? status?.desiredNumberScheduled ?? 0) > 0

/**
 * The workloads that want at least one pod which the Service selects. If the selector matches no workload at all, the workload with the
 * Service's name was meant. It is then listed under the Service's subject, because the Service is what must be corrected.
 */
export function workloadsBehind(
  { metadata, spec }: Service,
  view: Pick<ClusterView, 'list'>,
): { subject: string; object: KubernetesObject }[] {
  const matchLabels = spec?.selector ?? {}
  if (Object.keys(matchLabels).length === 0) return []
  const { namespace, name } = metadata!
  const all = [deployments, statefulsets, daemonsets].flatMap((ref) =>
    (view.list(ref, namespace) as Workload[]).map((object) => ({
      subject: `${namespace}/${ref.kind.toLowerCase()}/${object.metadata!.name}`,
      object,
    })),
  )
  const selected = all.filter(({ object }) =>
    matchesLabelSelector({ matchLabels }, object.spec?.template?.metadata?.labels),
  )
  const meant = all.flatMap(({ object }) =>
    object.metadata!.name === name ? { subject: `${namespace}/service/${name}`, object } : [],
  )
  return (selected.length > 0 ? selected : meant).filter(({ object }) => wantsPods(object))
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
