import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { type NetworkMember, networkMembersOf, networksAnnotation } from '../../../../network/dns/shared-networks.ts'
import { isNetworksLabel, namespaceLabelsOf } from '../convert/network-labels.ts'
import type { Plan } from '../model/plan.ts'
import type { StoredProject } from './stored-project.ts'

/**
 * Tells the cluster DNS and the policies of other projects which networks and names the project's services have. A service that is not in the plan, such as
 * one of an inactive profile, keeps its names until it is removed.
 */
export async function recordNetworkMembers(project: StoredProject, plan?: Plan, node?: string): Promise<void> {
  const resource = project.client.resource(namespaces)
  const [namespace] = (await resource.list({ fieldSelector: `metadata.name=${project.namespace}` })).items
  if (!namespace) return
  const members: NetworkMember[] = (plan?.networkMembers ?? []).map((member) => ({ ...member, node }))
  for (const member of networkMembersOf(namespace)) {
    if (plan?.services.some(({ name }) => name === member.service)) continue
    if (await project.find({ kind: 'Service', metadata: { name: member.service } })) members.push(member)
  }
  const text = members.length > 0 ? JSON.stringify(members) : undefined
  const labels = namespaceLabelsOf(members)
  const before = Object.keys(namespace.metadata!.labels ?? {}).filter(isNetworksLabel)
  const hasLabels = Bun.deepEquals(new Set(before), new Set(Object.keys(labels)))
  if (hasLabels && text === namespace.metadata!.annotations?.[networksAnnotation]) return
  const metadata = {
    labels: { ...Object.fromEntries(before.map((key) => [key, null])), ...labels },
    annotations: { [networksAnnotation]: text ?? null },
  }
  await resource.patch(project.namespace, { metadata }, { type: 'merge' })
}
