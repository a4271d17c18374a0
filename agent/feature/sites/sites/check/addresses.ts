import { siteOf } from '../../../../../api/object/site.ts'
import { keyOf, namespaceOf } from '../../../../control/object/meta.ts'
import { addressedCondition } from '../../../../network/ownership/announcement-plan.ts'
import { type ClusterFacts, isReported, nodeNamed } from './facts.ts'
import { type Finding, finding, type SiteReport } from './finding.ts'
import { hasAddress, isOnNetworkOf } from './networks.ts'

/** The LoadBalancer Services with pods in the site that its clients would no longer reach. Pure. */
export function checkAddresses(site: string, facts: ClusterFacts): Pick<SiteReport, 'cut' | 'nodeFailure'> {
  const nodes = facts.nodes.filter((node) => siteOf(node) === site)
  const [cut, nodeFailure]: [Finding[], Finding[]] = [[], []]
  for (const service of facts.services) {
    if (service.spec?.type !== 'LoadBalancer' || !isReported(facts, service)) continue
    const isHere = facts.slices.some(
      (slice) =>
        `${namespaceOf(slice)}/${slice.metadata?.labels?.['kubernetes.io/service-name']}` === keyOf(service) &&
        slice.endpoints?.some(({ nodeName }) => siteOf(nodeNamed(facts, nodeName)) === site),
    )
    if (!isHere) continue
    const found = (text: string, severity?: 'note'): Finding =>
      finding('pool-address', `service ${keyOf(service)}`, text, severity)
    const addresses = service.status?.loadBalancer?.ingress?.flatMap(({ ip }) => ip ?? []) ?? []
    const fromPool = service.status?.conditions?.find(({ type }) => type === addressedCondition)
    if (fromPool?.status === 'False') cut.push(found(fromPool.message))
    // Only a note, because the site's router may learn the address by BGP.
    else if (fromPool && !addresses.some((address) => nodes.some((node) => isOnNetworkOf(node, address))))
      cut.push(found(`its address ${addresses.join(', ')} is not on the site's network`, 'note'))
    else if (nodes.length > 1 && addresses.some((address) => nodes.some((node) => hasAddress(node, address))))
      nodeFailure.push(found("it uses the nodes' own addresses, which do not move to a neighbour", 'note'))
  }
  return { cut, nodeFailure }
}
