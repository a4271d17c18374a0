import { CommandError } from '../../../../framework/command.ts'
import { type Api, basePath } from '../model/api.ts'
import { at, type Item, type Note, type SavedCluster } from '../model/item.ts'

/** The record of an import has up to 24 bytes for each object, and must fit into one ConfigMap. */
const maxObjects = 40_000

/** State of the running cluster, which means nothing in another. */
const transientTypes = [
  'events',
  'events.events.k8s.io',
  'leases.coordination.k8s.io',
  'leasecandidates.coordination.k8s.io',
  'ipaddresses.networking.k8s.io',
  'certificatesigningrequests.certificates.k8s.io',
  'podcertificaterequests.certificates.k8s.io',
  'csinodes.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
  'resourceslices.resource.k8s.io',
  'storageversions.internal.apiserver.k8s.io',
]

interface Group {
  name: string
  /** The preferred version comes first. */
  versions: { groupVersion: string }[]
}

/** Reads every stored object once. A kind that cannot be listed is an error, because its objects would be lost silently. */
export async function readCluster(api: Api): Promise<SavedCluster> {
  const { gitVersion } = await api.request<{ gitVersion: string }>('GET', '/version')
  const { metadata } = await api.request('GET', '/api/v1/namespaces/kube-system')
  const { groups } = await api.request<{ groups: Group[] }>('GET', '/apis')
  const apiServices = await api.list('/apis/apiregistration.k8s.io/v1/apiservices')
  const aggregated = new Set(apiServices.filter(({ spec }) => spec?.service).map(({ spec }) => String(spec!.group)))
  const storedVersions = await storedVersionsOf(api)
  const seen = new Set(transientTypes)
  const items: Item[] = []
  for (const group of [{ name: '', versions: [{ groupVersion: 'v1' }] }, ...groups]) {
    for (const { groupVersion } of aggregated.has(group.name) ? [] : group.versions) {
      for (const { name, kind, verbs } of await api.resources(groupVersion)) {
        const type = group.name ? `${name}.${group.name}` : name
        if (seen.has(type) || !verbs.includes('list') || !verbs.includes('create')) continue
        seen.add(type)
        const apiVersion = storedVersions.get(type) ?? groupVersion
        const objects = await api.list(`${basePath(apiVersion)}/${name}`).catch(({ message }: Error) => {
          throw new CommandError(`the source cannot list ${type}: ${message}`)
        })
        for (const object of objects) items.push({ type, object: { ...object, apiVersion, kind } })
        if (items.length > maxObjects)
          throw new CommandError(
            `the source has more than ${maxObjects} objects, of which ${objects.length} are ${type}: delete those that you do not need`,
          )
      }
    }
  }
  const notes = [...aggregated]
    .filter((group) => !group.endsWith('metrics.k8s.io'))
    .map((subject): Note => ({ subject, text: 'is an aggregated API, whose objects are not saved' }))
  return { format: 1, id: metadata.uid!.slice(0, 8), version: gitVersion, time: new Date().toISOString(), items, notes }
}

/** In its storage version, a custom resource can be created before its conversion webhook runs. */
async function storedVersionsOf(api: Api): Promise<Map<string, string>> {
  const crds = await api.list('/apis/apiextensions.k8s.io/v1/customresourcedefinitions')
  return new Map(
    crds.flatMap(({ metadata, spec }) =>
      at<{ name: string; served: boolean; storage: boolean }[]>(spec, 'versions')!
        .filter(({ served, storage }) => served && storage)
        .map(({ name }) => [metadata.name!, `${spec!.group}/${name}`] as const),
    ),
  )
}
