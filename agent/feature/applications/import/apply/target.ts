/** Reads what the plan must know about this cluster. Nothing here writes. */
import { CommandError } from '../../../../framework/command.ts'
import { type Api, Refusal } from '../model/api.ts'
import { collectionPath, type Item, nameOf, type SavedCluster } from '../model/item.ts'
import type { Plan, Target } from '../model/plan.ts'
import { rangeType } from '../model/services.ts'
import type { ImportRecord } from './record.ts'

const alwaysRead = { nodes: 'v1', services: 'v1', [rangeType]: 'networking.k8s.io/v1' }
/** Their messages could quote values, or their validity depends on earlier steps. */
const notRehearsed = ['secrets', 'configmaps', 'services', 'nodes']

export async function readTarget(api: Api, saved: SavedCluster, record: ImportRecord): Promise<Target> {
  if ((await api.request('GET', '/api/v1/namespaces/kube-system')).metadata.uid!.startsWith(saved.id))
    throw new CommandError("the directory was saved from this cluster: save again with the source's kubeconfig")
  await record.load()
  const versions = new Map([
    ...saved.items.map(({ type, object }) => [type, object.apiVersion] as const),
    ...Object.entries(alwaysRead),
  ])
  const items: Item[] = []
  const servedTypes = new Set<string>()
  for (const [type, apiVersion] of versions) {
    const served = (await api.resources(apiVersion)).find(({ name }) => name === type.split('.')[0])
    if (!served) continue
    servedTypes.add(type)
    const empty = { apiVersion, kind: served.kind, metadata: {} }
    for (const object of await api.list(collectionPath({ type, object: empty })))
      items.push({ type, object: { ...empty, ...object } })
  }
  return { items, servedTypes, isDone: (key) => record.has(key) }
}

/** Adds the API's objections to the plan. The default namespace stands in for those that may not exist yet. */
export async function rehearse(api: Api, { steps, notes }: Plan, { servedTypes }: Target): Promise<void> {
  for (const step of steps) {
    const { type, object, action, present } = step
    if (action !== 'create' || present || !servedTypes.has(type) || notRehearsed.includes(type)) continue
    const namespace =
      object.metadata.namespace === 'kube-system' ? 'kube-system' : object.metadata.namespace && 'default'
    const body = JSON.stringify({ ...object, metadata: { ...object.metadata, namespace } })
    const reply = await api.send('POST', `${collectionPath(step, namespace)}?dryRun=All`, body)
    const subject = nameOf(step)
    if (reply.code === 400 || reply.code === 422)
      notes.push({ subject, text: `will probably be refused: ${new Refusal(reply).message}` })
    // The warning about its permissions does not apply, because it keeps k3s's binding.
    if (type === 'helmcharts.helm.cattle.io') continue
    for (const warning of reply.warning?.split('299 - "').slice(1) ?? [])
      notes.push({
        subject,
        text: `causes a warning: ${warning.slice(0, warning.lastIndexOf('"')).replaceAll('\\"', '"')}`,
      })
  }
}
