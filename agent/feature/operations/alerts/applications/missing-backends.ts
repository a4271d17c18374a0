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
import { type Diagnosis, safe } from './diagnosis/objects.ts'
import { backendsOf, diagnoseIngress, diagnoseService } from './diagnosis/service.ts'
import { named } from './rules.ts'
import { isMuted, limited } from './selection.ts'
import { type ClusterState, objectsIn } from './view-objects.ts'
import { backendUnreachable, ingressWithoutService, serviceWithoutWorkload } from './warnings.ts'

/** The objects of an application are applied one after the other. */
const applyingMs = 30_000
const maxListed = 20

interface PodSource {
  metadata?: ObjectMeta
  spec?: { template?: PodSource; jobTemplate?: PodSource }
}

interface Workload {
  metadata?: ObjectMeta
  spec?: { selector?: { matchLabels?: Record<string, string> } }
}

const selectorText = (labels: Record<string, string | undefined> = {}): string =>
  Object.entries(labels)
    .map(([key, value]) => `${safe(key)}=${value && safe(value)}`)
    .join()

function podLabelsOf({ metadata, spec }: PodSource): Record<string, string | undefined> {
  const template = spec?.template ?? spec?.jobTemplate
  return template ? podLabelsOf(template) : (metadata?.labels ?? {})
}

/**
 * Operators and monitoring charts create Services that select nothing for good reasons. Those have an owner, are headless or
 * are in kube-system, and count only behind an Ingress.
 */
export function expectsPods({ metadata, spec }: Service, isBehindIngress: boolean): boolean {
  if (spec?.type === 'ExternalName' || Object.keys(spec?.selector ?? {}).length === 0) return false
  const isAuxiliary =
    metadata?.ownerReferences?.length || spec?.clusterIP === 'None' || metadata?.namespace === 'kube-system'
  return isBehindIngress || !isAuxiliary
}

/** Services and Ingresses that lead nowhere. A workload that is scaled to zero still counts as a backend. */
export function missingBackends(state: ClusterState): Warning[] {
  const { view, nowMs } = state
  const found = (view.list(namespaces) as KubernetesObject[]).flatMap((namespace) => {
    const list = <T>(ref: Parameters<ClusterView['list']>[0]) => view.list(ref, named(namespace).name) as T[]
    const isDue = (one: Service | Ingress) =>
      !isMuted(one, namespace) && nowMs - Date.parse(one.metadata?.creationTimestamp ?? '') > applyingMs
    const [ownServices, ownIngresses] = [list<Service>(services), list<Ingress>(ingresses)]
    const routed = new Set(ownIngresses.flatMap(backendsOf).map(({ name }) => name))
    const expecting = ownServices.filter((one) => isDue(one) && expectsPods(one, routed.has(named(one).name)))
    let empty = expecting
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
    const objects = objectsIn(state, named(namespace).name)
    const unreachable = (kind: string, one: KubernetesObject, diagnosis?: Diagnosis) =>
      diagnosis?.isOwnFault ? backendUnreachable({ ...named(one), kind }, diagnosis) : []
    const ofName = ({ metadata }: Service) =>
      [deployments, statefulsets, daemonsets]
        .flatMap((ref) => list<Workload>(ref))
        .find((one) => one.metadata?.name === metadata?.name)
    return [
      ...empty.map((one) =>
        serviceWithoutWorkload(
          { ...named(one), kind: 'Service' },
          selectorText(one.spec!.selector),
          selectorText(ofName(one)?.spec?.selector?.matchLabels),
        ),
      ),
      ...expecting
        .filter((one) => !routed.has(named(one).name))
        .flatMap((one) => unreachable('Service', one, diagnoseService(objects, one))),
      ...ownIngresses.filter(isDue).flatMap((one) => {
        const absent = backendsOf(one).find(({ name }) => !names.has(name))
        return absent
          ? ingressWithoutService({ ...named(one), kind: 'Ingress' }, absent.name)
          : unreachable('Ingress', one, diagnoseIngress(objects, one))
      }),
    ]
  })
  return limited(found, [], maxListed)
}
