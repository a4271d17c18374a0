/** What people do, on main and on a branch. */

import type { Client } from '../../../../../../api/client/client.ts'
import { ApiError } from '../../../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import { configmaps, deployments, pods, rolebindings } from '../../../../../../api/schema/generated/resources.ts'
import { nameOf, withMetadata } from '../../../../../control/object/meta.ts'
import { personClient } from '../../merge/test/person.ts'
import type { Host } from './host.ts'
import type { Write } from './ledger.ts'
import { appOf, deploymentOf, namespace, onMain, type Workload } from './objects.ts'
import type { World } from './world.ts'

export type Edit = (client: Client, token: string) => Promise<KubernetesObject>

export const addKey =
  (name: string): Edit =>
  (client, token) =>
    client.resource(configmaps, namespace).patch(name, { data: { [token]: 'set' } }, { type: 'merge' })

/** Conflicts with any append on another side. */
export const append: Edit = async (client, token) => {
  const resource = client.resource(configmaps, namespace)
  const shared = await resource.get('shared')
  return resource.update({ ...shared, data: { ...shared.data, list: `${shared.data?.list} ${token}` } })
}

const patchSpec =
  (specOf: (token: string) => object): Edit =>
  (client, token) =>
    client
      .resource(deployments, namespace)
      .patch('web', { metadata: { labels: { [token]: 'set' } }, spec: specOf(token) }, { type: 'strategic' })

export const setImage: Edit = patchSpec((image) => ({ template: { spec: { containers: [{ name: 'main', image }] } } }))
export const scale = (replicas: number): Edit => patchSpec(() => ({ replicas }))

export const create =
  (workload: Workload): Edit =>
  (client, token) =>
    client.resource(deployments).create(withMetadata(deploymentOf(workload), { labels: { [token]: 'set' } }))

/** Only possible on main. */
export const recreateShared: Edit = async (client, token) => {
  const resource = client.resource(configmaps, namespace)
  await resource.delete('shared')
  return resource.create({ metadata: { name: 'shared' }, data: { list: '', [token]: 'set' } })
}

export async function writeOnMain(world: World, edit: Edit): Promise<void> {
  const { token } = world.ledger.begin(false)
  world.note('write on main', token)
  await edit(world.api.client('admin'), token).catch(refused)
}

/** Resolves with the write if the host's branch has acknowledged it. */
export async function writeOnBranch(host: Host, edit: Edit, name = 'alice'): Promise<Write | undefined> {
  const { world, agent } = host
  const { opening, branchApi } = agent ?? {}
  if (!opening || !branchApi) return undefined
  const write = world.ledger.begin(!onMain(world, rolebindings).some((binding) => nameOf(binding) === name))
  const written = await edit(personClient(branchApi, { name, groups: [] }), write.token).catch(refused)
  if (!written || host.agent !== agent) return undefined
  const revision = Number(written.metadata!.resourceVersion)
  write.uid = written.metadata!.uid
  if (opening.disksOf(revision) === 1) write.onlyCopy = world.hosts.get(opening.primary)
  world.note('write on a branch', `${write.token} by ${name} at ${host.name}, on ${opening.disksOf(revision)} disks`)
  world.stores.readAfter(opening, revision)
  return write
}

export async function deletePodOnBranch({ agent, containers }: Host): Promise<void> {
  const pod = [...containers.values()].find(appOf)
  if (!pod || !agent?.branchApi) return
  await personClient(agent.branchApi, { name: 'alice', groups: [] })
    .resource(pods, namespace)
    .delete(nameOf(pod))
    .catch(refused)
}

export async function revokeBob(world: World): Promise<void> {
  await world.api.client('admin').resource(rolebindings, namespace).delete('bob').catch(refused)
}

function refused(error: unknown): undefined {
  if (error instanceof ApiError && [404, 409, 429, 503, 504].includes(error.code)) return undefined
  throw error
}
