/** Whether a pod could start on another node, apart from its volumes. It uses the scheduler's own filters. Pure. */
import type { Namespace, Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf, uidOf } from '../../../../control/object/meta.ts'
import { isActive } from '../../../../control/object/pod.ts'
import { SchedulerCache } from '../../../../control/scheduler/cache.ts'
import { firstRejection, prepareFilters } from '../../../../control/scheduler/decision.ts'
import type { StorageView } from '../../../../control/scheduler/framework/snapshot.ts'
import { podInfo } from '../../../../control/scheduler/model/node-info.ts'
import { maxListedImages } from '../../../../worker/node/listed-images.ts'
import { formatReference, parseReference } from '../../../../worker/oci/reference.ts'

export interface Surroundings {
  nodes: readonly Node[]
  pods: readonly Pod[]
  namespaces: { get(name: string): Namespace | undefined }
}

export interface StartObstacle {
  /** With `image-missing`, the pod still starts if the node can pull the image. */
  code: 'no-room' | 'no-matching-node' | 'image-missing'
  reason: string
}

/** Why these pods could not all start on `node` if they left their present nodes. `node` must be one of `surroundings.nodes`. */
export function startObstacle(pods: readonly Pod[], node: Node, surroundings: Surroundings): StartObstacle | undefined {
  const cluster = schedulerCache(surroundings)
  for (const pod of pods) cluster.deletePod(uidOf(pod))
  for (const pod of pods.toSorted((a, b) => podInfo(b).priority - podInfo(a).priority)) {
    const placed = placePod(pod, [node], cluster)
    if ('code' in placed)
      return { ...placed, reason: `${nameOf(node)} cannot run the pod ${nameOf(pod)}: ${placed.reason}` }
  }
  const [image] = listsAllImages(node) ? pods.flatMap((pod) => unlistedImages(pod, node)) : []
  return image ? { code: 'image-missing', reason: `${nameOf(node)} does not have the image ${image}` } : undefined
}

/** The volumes have already narrowed the candidates. */
const noStorage: StorageView = {
  claim: () => undefined,
  volume: () => undefined,
  volumes: () => [],
  storageClass: () => undefined,
  csiNode: () => undefined,
  isWaitedFor: () => false,
  capacities: () => undefined,
}

export function schedulerCache({ nodes, pods, namespaces }: Surroundings): SchedulerCache {
  const cluster = new SchedulerCache({
    labelsOfNamespace: (name) => namespaces.get(name)?.metadata?.labels ?? {},
    budgets: () => [],
    storage: noStorage,
  })
  for (const node of nodes) cluster.setNode(node)
  for (const pod of pods) if (pod.spec?.nodeName && isActive(pod)) cluster.setPod(pod)
  return cluster
}

/** A standby that shuts down too still receives the volumes' last writes. */
const skippedFilters = ['DynamicResources', 'NodeShutdown']

/** Returns the candidates that fit, if necessary by preemption, and takes the pod's room on one of them. */
export function placePod(pod: Pod, candidates: readonly Node[], cluster: SchedulerCache): Node[] | StartObstacle {
  const replacement = podInfo({ ...pod, spec: { ...pod.spec!, nodeName: undefined, volumes: [] } })
  const nodes = candidates.map((node) => cluster.node(nameOf(node))!)
  const filter = (): ReturnType<typeof firstRejection>[] => {
    const { filters } = prepareFilters(replacement, cluster, ({ name }) => !skippedFilters.includes(name))
    return nodes.map((node) => firstRejection(filters, node))
  }
  let rejections = filter()
  if (rejections.every(Boolean) && pod.spec!.preemptionPolicy !== 'Never') {
    const victims = nodes.flatMap(({ pods }) => [...pods.values()]).filter((one) => one.priority < replacement.priority)
    for (const victim of victims) cluster.deletePod(uidOf(victim.pod))
    rejections = filter()
    for (const victim of victims) cluster.setPod(victim.pod)
  }
  const fitting = nodes.filter((_, index) => !rejections[index])
  if (fitting.length === 0)
    return {
      code: rejections.some((one) => one!.plugin === 'NodeResourcesFit') ? 'no-room' : 'no-matching-node',
      reason: [...new Set(rejections.flatMap((one) => one!.rejection.reasons))].join(', ') || 'none is ready',
    }
  cluster.assume(replacement.pod, fitting.toSorted((a, b) => a.pods.size - b.pods.size)[0]!.name)
  return fitting.map(({ node }) => node)
}

export const mayPull = ({ spec }: Pod): boolean =>
  [...(spec!.initContainers ?? []), ...spec!.containers].every(({ imagePullPolicy }) => imagePullPolicy !== 'Never')

export const listsAllImages = ({ status }: Node): boolean => (status?.images?.length ?? 0) < maxListedImages

/** The pod's images that the Node's status does not list. */
export function unlistedImages({ spec }: Pod, { status }: Node): string[] {
  const present = new Set(status?.images?.flatMap(({ names }) => names ?? []).map(qualified))
  const volumes = (spec!.volumes ?? []).flatMap(({ image }) => (image ? { image: image.reference } : []))
  return [...(spec!.initContainers ?? []), ...spec!.containers, ...volumes]
    .map(({ image = '' }) => image)
    .filter((image) => !present.has(qualified(image)))
}

function qualified(image: string): string {
  const reference = parseReference(image)
  return reference ? formatReference(reference.digest ? { ...reference, tag: undefined } : reference) : image
}
