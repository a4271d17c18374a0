import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  cronjobs,
  daemonsets,
  deployments,
  ingresses,
  namespaces,
  pods,
  replicasets,
  services,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ObjectMeta } from '../../../../../api/schema/generated/types/meta-v1.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { backendsOf, expectsPods } from './diagnosis.ts'
import { named } from './rules.ts'
import { isMuted, limited } from './selection.ts'
import { ingressWithoutService, serviceWithoutWorkload } from './warnings.ts'

/** The objects of an application are applied one after the other. */
const applyingMs = 30_000
const maxListed = 20

interface PodSource {
  metadata?: ObjectMeta
  spec?: { template?: PodSource; jobTemplate?: PodSource }
}

function podLabelsOf({ metadata, spec }: PodSource): Record<string, string | undefined> {
  const template = spec?.template ?? spec?.jobTemplate
  return template ? podLabelsOf(template) : (metadata?.labels ?? {})
}

/** Services and Ingresses that lead nowhere. A workload that is scaled to zero still counts as a backend. */
export function missingBackends(view: Pick<ClusterView, 'list'>, nowMs: number): Warning[] {
  const found = (view.list(namespaces) as KubernetesObject[]).flatMap((namespace) => {
    const list = <T>(ref: Parameters<ClusterView['list']>[0]) => view.list(ref, named(namespace).name) as T[]
    const isDue = (one: Service | Ingress) =>
      !isMuted(one, namespace) && nowMs - Date.parse(one.metadata?.creationTimestamp ?? '') > applyingMs
    const [ownServices, ownIngresses] = [list<Service>(services), list<Ingress>(ingresses)]
    const routed = new Set(ownIngresses.flatMap(backendsOf))
    let empty = ownServices.filter((one) => isDue(one) && expectsPods(one, routed.has(named(one).name)))
    for (const ref of [deployments, statefulsets, daemonsets, cronjobs, replicasets, pods]) {
      if (empty.length === 0) break
      const labels = list<PodSource>(ref)
        .filter(({ metadata }) => !metadata?.deletionTimestamp)
        .map(podLabelsOf)
      empty = empty.filter(
        ({ spec }) =>
          !labels.some((one) => Object.entries(spec!.selector!).every(([key, value]) => one[key] === value)),
      )
    }
    const names = new Set(ownServices.map((one) => named(one).name))
    return [
      ...empty.map((one) => serviceWithoutWorkload({ ...named(one), kind: 'Service' })),
      ...ownIngresses.filter(isDue).flatMap((one) => {
        const absent = backendsOf(one).find((name) => !names.has(name))
        return absent ? ingressWithoutService({ ...named(one), kind: 'Ingress' }, absent) : []
      }),
    ]
  })
  return limited(found, [], maxListed)
}
