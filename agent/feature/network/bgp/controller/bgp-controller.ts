import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { configmaps, nodes, secrets, services } from '../../../../../api/schema/generated/resources.ts'
import type { Node, Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import {
  type ControllerDefinition,
  type Watch,
  watch,
  watchMetadata,
} from '../../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { byCreation, keyOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { readPlan } from '../../../../network/ownership/announcement-plan.ts'
import { bgpAdvertisementsRef, poolNamespaces, poolPlanKey, poolsRef, readPools } from '../../load-balancer/index.ts'
import { communitiesRef, enabledMarker, peersRef, profilesRef, type WithConditions } from '../model/kinds.ts'
import { type BgpPlan, emptyPlan, planData, planKey, planName, readBgpPlan } from '../model/plan.ts'
import { sessionsOf } from '../shared/sessions.ts'
import type { Inputs } from './inputs.ts'
import { planAdvertisements } from './plan-advertisements.ts'
import { planPeers } from './plan-peers.ts'
import { planBudget, withProblems } from './plan-size.ts'
import { accepted, established, StatusWriter } from './statuses.ts'

const all = () => [planKey]
const isOfAdministrator = (object: KubernetesObject) => poolNamespaces.includes(namespaceOf(object))
const withStatus: ResourceRef<WithConditions>[] = [peersRef, bgpAdvertisementsRef, profilesRef, communitiesRef]
const ignored = 'objects in this namespace are ignored: create it in metallb-system'
const notEnabled = 'BGP is not enabled: run skein bgp enable, or delete this object'
const markerKey = `kube-system/${enabledMarker}`

/** Checks the BGP objects, writes the plan for the nodes, and sums up the nodes' sessions in each peer's status. */
export function bgpController(
  { informers, clock }: ControlContext,
  served: readonly ResourceRef[],
): Omit<ControllerDefinition, 'name'> {
  const statuses = new StatusWriter()
  const listed = <T extends KubernetesObject>(ref: ResourceRef<T>): T[] =>
    served.includes(ref) ? informers.of(ref).list().sort(byCreation) : []
  return {
    initial: all(),
    watches: watchesOf(served),
    async reconcile(_, writer) {
      const stored = informers.of(secrets).get(planKey)
      const problems = new Map<string, BgpPlan['problems'][number]>()
      const inputs: Inputs = {
        peers: listed(peersRef).filter(isOfAdministrator),
        advertisements: listed(bgpAdvertisementsRef).filter(isOfAdministrator),
        profiles: listed(profilesRef).filter(isOfAdministrator),
        communities: listed(communitiesRef).filter(isOfAdministrator),
        pools: readPools(listed(poolsRef), []).filter(({ isIgnored }) => !isIgnored),
        addresses: readPlan(informers.of(configmaps).get(poolPlanKey)).addresses,
        nodes: informers
          .of(nodes)
          .list()
          .filter((node) => !isEdgeNode(node))
          .sort(byCreation),
        service: (key) => informers.of(services).get(key),
        secret: (key) => informers.of(secrets).get(key),
        previous: readBgpPlan(stored) ?? emptyPlan,
        report(object, message) {
          if (!problems.has(uidOf(object)))
            problems.set(uidOf(object), { object: `${object.kind} ${keyOf(object)}`, message })
        },
      }
      if (!informers.of(configmaps).get(markerKey)) {
        for (const object of [...inputs.peers, ...inputs.advertisements]) inputs.report(object, notEnabled)
        inputs.peers = []
        inputs.advertisements = []
      }
      const fit = planBudget(inputs)
      const peersByUid = new Map([...planPeers(inputs, fit)].map(([object, peer]) => [uidOf(object), peer]))
      const peers = [...peersByUid.values()]
      const advertisements = planAdvertisements(inputs, peers, fit)
      const verdicts = withStatus.flatMap((ref) =>
        listed(ref).map((object) => ({
          ref,
          object,
          conditions: {
            Accepted: accepted(isOfAdministrator(object) ? problems.get(uidOf(object))?.message : ignored),
            Established: established(peersByUid.get(uidOf(object)), (name) => informers.of(nodes).get(name)),
          },
        })),
      )
      await writePlan(withProblems({ peers, advertisements }, [...problems.values()]), stored, writer)
      await statuses.write(verdicts, writer, clock.nowMs())
      return undefined
    },
  }
}

function watchesOf(served: readonly ResourceRef[]): Watch[] {
  const factsOf = (node: KubernetesObject) => JSON.stringify([node.metadata?.labels, sessionsOf(node as Node)])
  return [
    ...served.map((ref) => watch(ref, all)),
    watchMetadata(secrets, (secret) => (isOfAdministrator(secret) ? all() : [])),
    watchMetadata(configmaps, (configMap) => ([poolPlanKey, markerKey].includes(keyOf(configMap)) ? all() : [])),
    watch(services, ({ spec }) => (spec?.type === 'LoadBalancer' ? all() : [])),
    { ref: nodes, added: all, deleted: all, updated: (before, now) => (factsOf(before) === factsOf(now) ? [] : all()) },
  ]
}

async function writePlan(plan: BgpPlan, stored: Secret | undefined, writer: Writer): Promise<void> {
  if (Bun.deepEquals(plan, emptyPlan)) return stored && writer.delete(secrets, stored)
  const data = planData(plan)
  if (stored === undefined)
    await writer.create(secrets, { metadata: { name: planName, namespace: 'kube-system' }, data })
  else if (stored.data?.plan !== data.plan) await writer.update(secrets, { ...stored, data })
}
