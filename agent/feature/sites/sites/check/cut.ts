/** What stops working in a site while it is cut off. Pure. */

import { lackText } from '../../../../../api/object/capabilities.ts'
import { isAutonomous } from '../../../../../api/object/site.ts'
import type { ValidatingWebhook } from '../../../../../api/schema/generated/types/admissionregistration-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { labelPredicate } from '../../../../control/object/selector.ts'
import { type CheckedSite, type ClusterFacts, isReported } from './facts.ts'
import { type Finding, finding } from './finding.ts'
import { missingServersAdvice } from './voter-advice.ts'

/** The groups of the resources that a cut-off site writes. */
const writtenResources = { pods: '', configmaps: '', secrets: '', deployments: 'apps', replicasets: 'apps' }

export function checkCut(site: CheckedSite, facts: ClusterFacts): Finding[] {
  const inSite = new Set<string | undefined>(site.nodes.map(({ name }) => name))
  const pods = facts.pods.filter((pod) => inSite.has(pod.spec?.nodeName) && isReported(facts, pod))
  const votes = facts.voters.filter((name) => inSite.has(name)).length
  const holdsQuorum = votes > facts.voters.length / 2
  const isServedHere = servicesIn(inSite, facts)
  const findings: Finding[] = []
  if (holdsQuorum && inSite.size < facts.nodes.length) {
    const text = `it has ${votes} of ${facts.voters.length} voters, so the other sites lose quorum`
    const found = finding('quorum', `site ${site.name}`, text, site.home ? 'note' : 'problem')
    const advice = missingServersAdvice(site.name, facts.nodes, facts.voters)
    const alternative = site.home ? '' : ` To keep the quorum here, run skein site home ${site.name}.`
    findings.push({ ...found, remedy: advice ? advice + alternative : found.remedy })
  }
  for (const [name, ownPods] of Map.groupBy(pods, namespaceOf)) {
    const namespace = facts.namespaces.get(name)
    for (const [service, isHere] of isServedHere) {
      if (isHere || !service.startsWith(`${name}/`)) continue
      findings.push(finding('service-elsewhere', `service ${service}`, 'it has no ready endpoint in the site'))
    }
    if (!holdsQuorum && !isAutonomous(namespace)) {
      const text = 'its pods cannot be changed or replaced in the site, and are evicted after their toleration'
      if (!ownPods.every(belongsToNode)) findings.push(finding('not-autonomous', `namespace ${name}`, text))
      continue
    }
    const hosts = new Set(ownPods.filter((pod) => !belongsToNode(pod)).map((pod) => pod.spec?.nodeName))
    for (const node of holdsQuorum ? [] : facts.nodes.filter((node) => hosts.has(nameOf(node)))) {
      const lack = lackText(node, 'autonomy')
      const text = `${lack}, so the pods there cannot be changed or replaced`
      if (lack) findings.push(finding('no-autonomy', `namespace ${name}`, text))
    }
    for (const webhook of facts.webhooks) {
      const { service } = webhook.clientConfig
      if (webhook.failurePolicy === 'Ignore' || isServedHere.get(`${service?.namespace}/${service?.name}`)) continue
      if (!labelPredicate(webhook.namespaceSelector ?? {})(namespace?.metadata?.labels)) continue
      const blocked = interceptedBy(webhook, ownPods)
      if (blocked.length === 0) continue
      const reason = service ? 'it has no ready endpoint in the site, so' : 'if its URL is outside the site,'
      const text = `${reason} writes of ${blocked.join(', ')} in ${name} fail`
      findings.push(finding('webhook-elsewhere', `webhook ${webhook.name}`, text, service ? 'problem' : 'note'))
    }
  }
  return findings
}

/** A DaemonSet's pod or a static pod, which is never evicted and needs no replacement. */
export function belongsToNode(pod: Pod): boolean {
  return ['DaemonSet', 'Node'].includes(controllerOf(pod)?.kind ?? '')
}

/** For each Service that has pods, by its key: whether one of them is ready on these nodes. */
function servicesIn(nodes: ReadonlySet<string | undefined>, { slices }: ClusterFacts): Map<string, boolean> {
  const services = new Map<string, boolean>()
  for (const { metadata, endpoints } of slices) {
    const name = metadata?.labels?.['kubernetes.io/service-name']
    const key = `${metadata?.namespace}/${name}`
    for (const { nodeName, conditions, targetRef } of endpoints ?? []) {
      if (name === undefined || targetRef?.kind !== 'Pod') continue
      services.set(key, services.get(key) || (nodes.has(nodeName) && conditions?.ready !== false))
    }
  }
  return services
}

function interceptedBy({ rules = [], objectSelector = {} }: ValidatingWebhook, pods: readonly Pod[]): string[] {
  const has = (list: readonly string[] | undefined, ...wanted: string[]): boolean =>
    list?.some((item) => item === '*' || wanted.includes(item)) === true
  const selectsPod = pods.some((pod) => labelPredicate(objectSelector)(pod.metadata?.labels))
  const writeRules = rules.filter(({ scope, operations }) => scope !== 'Cluster' && has(operations, 'CREATE', 'UPDATE'))
  return Object.entries(writtenResources)
    .filter(([resource]) => resource !== 'pods' || selectsPod)
    .filter(([resource, group]) =>
      writeRules.some((rule) => has(rule.apiGroups, group) && has(rule.resources, resource, '*/*')),
    )
    .map(([resource]) => resource)
}
