/** What depends on one server or one zone, whether or not its namespace is protected. Pure. */
import {
  boundSiteOf,
  declinesProtection,
  explicitZoneOf,
  isComposeProject,
  siteOf,
} from '../../../../../api/object/site.ts'
import { holdersOf } from '../../../../../api/object/volume-kind.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting, nameOf } from '../../../../control/object/meta.ts'
import { isFolderByDefault, isLocalPath, isOnNode } from '../../../../control/object/volume-match.ts'
import type { RiskFindings } from '../../../../framework/warning.ts'
import { isSystemNamespace } from '../site-admission/binding-rules.ts'
import { type ClusterFacts, nodeNamed, type Storage, storageOf, workloadOf } from './facts.ts'
import { subjectOf, type Workload } from './prediction.ts'
import { isReady } from './readiness.ts'
import { dataOnOneServer, replicasOnOneServer, zoneLoss } from './risks.ts'
import { serversOf } from './scenario.ts'

type Risks = RiskFindings['risks']

interface Placed {
  workload: Workload
  pods: Pod[]
  hosts: string[]
  storage: Storage[]
}

function workloadsOf(facts: ClusterFacts): Placed[] {
  const groups = Map.groupBy(
    facts.pods.filter((pod) => !isDeleting(pod)),
    (pod) => JSON.stringify(workloadOf(pod, facts)),
  )
  return [...groups.values()]
    .map((pods) => ({
      workload: workloadOf(pods[0]!, facts),
      pods,
      hosts: [...new Set(pods.map(({ spec }) => spec!.nodeName!))],
      storage: pods.flatMap((pod) => storageOf(pod, facts)),
    }))
    .filter(
      ({ workload: { kind, namespace } }) => !['Job', 'DaemonSet'].includes(kind) && !isSystemNamespace(namespace),
    )
}

/** The nodes that have the data. Undefined for network storage. */
function nodesWith({ bound, volume }: Storage, { nodes }: ClusterFacts): string[] | undefined {
  if (volume) return holdersOf(volume.status)
  return bound?.spec?.nodeAffinity?.required ? nodes.filter((node) => isOnNode(bound, node)).map(nameOf) : undefined
}

function kindOf({ claim, bound }: Storage): 'default-folder' | 'folder' | 'other' {
  return isFolderByDefault(claim, bound) ? 'default-folder' : bound && isLocalPath(bound) ? 'folder' : 'other'
}

/** A workload with pods on several servers is taken to replicate itself. A site of one server has no remedy, and is left out. */
export function serverRisks(facts: ClusterFacts): Risks {
  return workloadsOf(facts).flatMap(({ workload, pods, hosts: [host = '', ...others], storage }) => {
    const node = nodeNamed(facts, host)
    const site = siteOf(node)
    if (others.length > 0 || !site || !isReady(node) || serversOf(site, facts).filter(isReady).length < 2) return []
    const namespace = facts.namespaces.get(workload.namespace)
    const isTied = (one: Storage): boolean =>
      one.volume ? one.volume.spec.policy.failover !== 'auto' : nodesWith(one, facts)?.length === 1
    // The site's check reports the data of a protected namespace.
    const tied = !boundSiteOf(namespace) && !declinesProtection(namespace) && storage.find(isTied)
    if (tied)
      return dataOnOneServer(workload, host, nameOf(tied.claim), isComposeProject(namespace) ? 'compose' : kindOf(tied))
    // Pods that share a volume of one node cannot be spread, and a rollout has two pods of one replica.
    const sharesVolume = storage.some((one, at) => storage.indexOf(one) !== at && nodesWith(one, facts))
    const revisions = new Set(pods.map(({ metadata }) => metadata?.ownerReferences?.[0]?.uid))
    return pods.length > 1 && revisions.size === 1 && !sharesVolume
      ? replicasOnOneServer(workload, host, pods.length)
      : []
  })
}

/** Only the zones that an administrator has labelled count, and only if there are several. */
export function zoneRisks(facts: ClusterFacts): Risks {
  const zones = Map.groupBy(facts.nodes, explicitZoneOf)
  zones.delete(undefined)
  if (zones.size < 2) return []
  const workloads = workloadsOf(facts)
  return [...zones].flatMap(([zone, nodes]) => {
    const names = new Set(nodes.map(nameOf))
    const countIn = (some: readonly string[]): number => some.filter((name) => names.has(name)).length
    const isInside = (some: readonly string[] = []): boolean => some.length > 0 && countIn(some) === some.length
    const risks: Risks = []
    const addServers = 'put servers into three zones, with at most half of them in each'
    if (countIn(facts.voters) * 2 > facts.voters.length)
      risks.push(zoneLoss(zone!, 'quorum', 'the API accepts no writes, because most voters are there', addServers))
    for (const [site, log] of facts.siteLogs) {
      const servers = serversOf(site, facts).map(nameOf)
      const hasMost = (some: readonly string[]): boolean => countIn(some) * 2 > some.length
      if (!isInside(servers) && (hasMost(servers) || (log !== 'planned' && hasMost(log.voters))))
        risks.push(
          zoneLoss(
            zone!,
            site,
            `no volume of the site ${site} fails over, because most of its servers or votes are there`,
            addServers,
          ),
        )
    }
    const [first, ...more] = workloads.filter(
      ({ hosts, storage }) => isInside(hosts) && storage.some((one) => isInside(nodesWith(one, facts))),
    )
    if (first)
      risks.push(
        zoneLoss(
          zone!,
          'data',
          `the ${subjectOf(first.workload)} stops, because all its data is there${more.length > 0 ? ` (and ${more.length} more)` : ''}`,
          'protect its namespace, and give its site a server with free disk space in another zone',
        ),
      )
    return risks
  })
}
