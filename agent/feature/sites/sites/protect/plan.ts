/** What `skein protect` has to change. It follows from the present state alone, so the command can be repeated. Pure. */

import { bindingLabels, boundSiteOf, classChosenAnnotation, siteOf } from '../../../../../api/object/site.ts'
import { type CopyPolicy, modeOf, siteOwnerAnnotation, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { controllerOf, isDeleting, keyOf, nameOf, namespaceOf, withMetadata } from '../../../../control/object/meta.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { classOf, isOnNode, provisionedByAnnotation, requestedSize } from '../../../../control/object/volume-match.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { localPathProvisioner } from '../../../../worker/volume/local-path/provisioner.ts'
import { forecastFailover, ProtectionPlanner, type ReportedVolume } from '../../../data/volumes/index.ts'
import { type ClusterFacts, nodeNamed, type Storage } from '../check/facts.ts'
import { isReady } from '../check/readiness.ts'
import { serversOf } from '../check/scenario.ts'
import { planMirror, podObstacle } from './mirrors.ts'
import type { Protection } from './rpc.ts'

export interface Plan extends Pick<Protection, 'steps' | 'conversions' | 'awaited' | 'notes'> {
  unprotected: string[]
  mirrors: string[]
  /** By the name of the Volume. */
  policies: Map<string, CopyPolicy>
  after: ClusterFacts
}

const lastingStorage = (namespace: string, { storage }: ClusterFacts): Storage[] =>
  [...storage.values()].filter(
    ({ claim }) => namespaceOf(claim) === namespace && !isDeleting(claim) && controllerOf(claim)?.kind !== 'Pod',
  )

/** Undefined unless the volume is replicated or local-path. Empty if its node is gone. */
function nodeOf({ bound, volume }: Storage, { nodes }: ClusterFacts): string | undefined {
  if (bound?.metadata?.annotations?.[provisionedByAnnotation] !== localPathProvisioner) return volume?.status.primary
  return nodes.find((node) => isOnNode(bound, node))?.metadata?.name ?? ''
}

/** The one site that has the namespace's binding, pods and data. */
export function siteFor(namespace: string, wanted: string | undefined, facts: ClusterFacts): string {
  const hosts = [
    ...facts.pods.filter((pod) => namespaceOf(pod) === namespace).map(({ spec }) => spec?.nodeName),
    ...lastingStorage(namespace, facts).map((one) => nodeOf(one, facts)),
  ]
  const used = [boundSiteOf(facts.namespaces.get(namespace)), ...hosts.map((host) => siteOf(nodeNamed(facts, host)))]
  const [site = wanted, ...others] = new Set(used.filter((name) => name !== undefined).sort())
  if (others.length > 0)
    throw new AdminRefusal(
      `${namespace} has pods or volumes in the sites ${[site, ...others].join(', ')}: move them to one site, or use a namespace for each site`,
    )
  if (site === undefined) throw new AdminRefusal(`${namespace} has no pods or volumes yet: choose its site with --site`)
  if (site !== (wanted ?? site))
    throw new AdminRefusal(`--site ${wanted}: ${namespace} is in the site ${site}, and this command does not move it`)
  return site
}

/**
 * Throws AdminRefusal with all obstacles.
 * @param keepsFolders leaves out the PVCs that chose the class local-path
 */
export function planProtection(
  namespace: string,
  site: string,
  storageClass: StorageClass,
  facts: ClusterFacts,
  keepsFolders = false,
): Plan {
  const servers = serversOf(site, facts)
  if (servers.length < 2)
    throw new AdminRefusal(`a replica needs two full peers, and the site ${site} has ${servers.length}: add a server`)
  const absent = servers.filter((node) => !isReady(node)).map(nameOf)
  if (servers.length - absent.length < 2)
    throw new AdminRefusal(
      `a replica needs two ready servers in the site ${site} (not ready: ${absent.join(', ')}): see skein health, and run this command again`,
    )
  const planner = new ProtectionPlanner(servers, storageClass, facts.nowMs)
  const [namespaces, storage, siteLogs] = [new Map(facts.namespaces), new Map(facts.storage), new Map(facts.siteLogs)]
  const plan: Plan = {
    steps: [],
    conversions: [],
    mirrors: [],
    awaited: [],
    unprotected: [],
    notes: [],
    policies: new Map(),
    after: { ...facts, namespaces, storage, siteLogs },
  }
  const object = namespaces.get(namespace)!
  if (!boundSiteOf(object)) {
    const hasOtherSites = facts.nodes.some((node) => siteOf(node) !== site)
    const effect = hasOtherSites ? '; other sites stop serving its Ingresses and LoadBalancer Services' : ''
    plan.steps.push(`protect the namespace ${namespace} in the site ${site}${effect}`)
  }
  namespaces.set(namespace, withMetadata(object, { labels: { ...object.metadata?.labels, ...bindingLabels(site) } }))
  const log = siteLogs.get(site)
  if (typeof log !== 'object' || log.voters.length < 2) {
    plan.awaited.push("the site's quorum")
    siteLogs.set(site, 'planned')
  }
  const obstacles: string[] = []
  for (const one of lastingStorage(namespace, facts)) {
    const { claim, bound, volume } = one
    const [name, node] = [nameOf(claim), nodeOf(one, facts)]
    if (keepsFolders && !volume && claim.metadata?.annotations?.[classChosenAnnotation]) {
      plan.notes.push(`The PVC ${name} stays on its local disk, as it asks.`)
      continue
    }
    if (node === undefined) {
      if (bound) plan.unprotected.push(`PVC ${name}: Skein does not manage its storage`)
      else if (classOf(claim) === nameOf(storageClass))
        plan.notes.push(`The PVC ${name} gets its replica with its volume.`)
      else plan.unprotected.push(`PVC ${name}: it has no volume yet, so start its pod and run this command again`)
      continue
    }
    const planned = volume ? planner.withFailover(volume) : planner.converted(claim, node)
    if ('refusal' in planned) {
      obstacles.push(`PVC ${name}: ${planned.refusal}`)
      continue
    }
    const { mirrored, step, note } = volume
      ? planMirror(volume, planned, planner, podObstacle(volume, facts, planner))
      : {}
    if (note) plan.notes.push(note)
    if (step) {
      plan.steps.push(step)
      plan.mirrors.push(nameOf(planned))
    }
    const { policy } = planned.spec
    const replica = `${modeOf(planned) === 'mirrored' ? 'a mirror' : `a copy every ${policy.everySeconds} s`} on ${planned.reports[0]!.node}`
    if (!volume) {
      const bare = facts.pods.find(
        (pod) => namespaceOf(pod) === namespace && !controllerOf(pod) && claimNamesOf(pod).includes(name),
      )
      if (bare) obstacles.push(`PVC ${name}: no controller would restart the pod ${nameOf(bare)}, so delete it first`)
      plan.conversions.push(keyOf(claim))
      plan.steps.push(
        `convert the PVC ${name} to a volume with ${replica}, which restarts its pods once and enforces a size of ${requestedSize(claim)}, or twice its data if that is more`,
      )
    } else if (!Bun.deepEquals(policy, volume.spec.policy)) {
      plan.policies.set(nameOf(volume), policy)
      plan.steps.push(`turn on automatic failover for the PVC ${name}, with ${replica}`)
    } else if (!mirrored && !step && isSettled(volume, facts)) continue
    plan.awaited.push(`the ${mirrored ? 'mirror' : 'replica'} of ${name}`)
    const spec = step ? { ...planned.spec, prefersMirror: true } : planned.spec
    const annotations = { [siteOwnerAnnotation]: JSON.stringify({ site }) }
    storage.set(keyOf(claim), { ...one, volume: withMetadata(mirrored ?? { ...planned, spec }, { annotations }) })
  }
  if (obstacles.length > 0) throw new AdminRefusal(`${namespace} cannot be protected: ${obstacles.join('; ')}`)
  if (!planner.knowsSupport && plan.conversions.length > 0)
    plan.notes.push('The servers report their free space, and whether they can hold mirrors, at the first conversion.')
  return plan
}

/** Whether the volume can fail over, or has a copy and gains nothing by waiting. */
function isSettled(volume: ReportedVolume, facts: ClusterFacts): boolean {
  const primary = nodeNamed(facts, volume.status.primary)
  const others = facts.nodes.filter((node) => node !== primary)
  if (!siteOwnerOf(volume)) return false
  const forecast = forecastFailover([volume], primary, others, facts.nowMs)
  return 'to' in forecast || (forecast.hold === 'no-mirror' && volume.reports.some(({ newest }) => newest))
}
