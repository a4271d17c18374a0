/** The objects with which a simulated cluster starts. */

import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { autonomyLabel, siteLabel } from '../../../../../../api/object/site.ts'
import {
  configmaps,
  deployments,
  namespaces,
  nodes,
  pods,
  rolebindings,
  roles,
} from '../../../../../../api/schema/generated/resources.ts'
import type { Deployment, DeploymentStrategy } from '../../../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { fakeNode } from '../../../../../control/test/fake-worker.ts'
import type { Host } from './host.ts'
import type { World } from './world.ts'

export const namespace = 'apps'

export interface Workload {
  name: string
  replicas: number
  strategy?: DeploymentStrategy
  /** Confines the pods to this site. */
  site?: string
  /** At most one pod fits on a node. */
  hasHostPort?: boolean
}

export function deploymentOf({ name, replicas, strategy, site, hasHostPort }: Workload): Deployment {
  const ports = hasHostPort ? [{ containerPort: 80, hostPort: 80 }] : undefined
  const containers = [{ name: 'main', image: 'first', ports, resources: { requests: { cpu: '4' } } }]
  const template = {
    metadata: { labels: { app: name } },
    spec: { containers, nodeSelector: site ? { [siteLabel]: site } : undefined },
  }
  return {
    metadata: { name, namespace },
    spec: { replicas, strategy, selector: { matchLabels: { app: name } }, template },
  }
}

export const appOf = (pod: Pod): string | undefined => pod.metadata?.labels?.app
export const imageOf = (pod: Pod): string => pod.spec!.containers[0]!.image!

export function onMain<T extends KubernetesObject>(world: World, ref: ResourceRef<T>): T[] {
  return world.api.registry.view().list(ref, '') as unknown as T[]
}

export function parsed<T = KubernetesObject>(value: Uint8Array | null | undefined): T | undefined {
  return value ? JSON.parse(textOf(value)) : undefined
}

const decoder = new TextDecoder()
export const textOf = (value: Uint8Array | null): string => (value ? decoder.decode(value) : '')

export async function createCluster(world: World): Promise<void> {
  const client = world.api.client('admin')
  await client.resource(namespaces).create({ metadata: { name: namespace, labels: { [autonomyLabel]: 'site' } } })
  for (const { name, site } of world.hosts.values()) {
    const node = fakeNode(name)
    node.metadata!.labels![siteLabel] = site.name
    await client.resource(nodes).create(node)
  }
  const rules = [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }]
  await client.resource(roles, namespace).create({ metadata: { name: 'all' }, rules })
  for (const name of ['alice', 'bob']) {
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'all' }
    await client
      .resource(rolebindings, namespace)
      .create({ metadata: { name }, roleRef, subjects: [{ kind: 'User', name }] })
  }
  for (const name of ['disjoint', 'shared'])
    await client.resource(configmaps, namespace).create({ metadata: { name }, data: { list: '' } })
}

export async function createWorkload(world: World, workload: Workload): Promise<void> {
  await world.api.client('admin').resource(deployments).create(deploymentOf(workload))
}

export async function createStatefulPod({ world, name: nodeName }: Host): Promise<void> {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }]
  const spec = { nodeName, containers: [{ name: 'main', image: 'db' }] }
  await world.api
    .client('admin')
    .resource(pods, namespace)
    .create({ metadata: { name: 'db-0', ownerReferences }, spec })
}
