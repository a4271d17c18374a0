import { Live } from '../state/live.ts'
import { requestApi } from './request.ts'

export interface Kind {
  /** As kubectl takes it: `pods`, `deployments.apps`. */
  id: string
  group: string
  apiVersion: string
  resource: string
  kind: string
  isNamespaced: boolean
  verbs: string[]
  shortNames?: string[]
  isScalable?: boolean
}

const groupOf = (apiVersion: string) => apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))

export function kindAt(apiVersion: string, resource: string, kind: string, own: Partial<Kind> = {}): Kind {
  const group = groupOf(apiVersion)
  const id = group === '' ? resource : `${resource}.${group}`
  return { id, group, apiVersion, resource, kind, isNamespaced: true, verbs: ['list', 'watch'], ...own }
}

const skeinGroup = 'skein.local'

// The kinds of the first views, which are known without discovery.
export const pods = kindAt('v1', 'pods', 'Pod')
export const events = kindAt('v1', 'events', 'Event')
export const nodes = kindAt('v1', 'nodes', 'Node', { isNamespaced: false })
export const namespaces = kindAt('v1', 'namespaces', 'Namespace', { isNamespaced: false })
export const services = kindAt('v1', 'services', 'Service')
export const stacks = kindAt(`${skeinGroup}/v1`, 'sitestacks', 'SiteStack', { isNamespaced: false })
export const deployments = kindAt('apps/v1', 'deployments', 'Deployment')
export const replicaSets = kindAt('apps/v1', 'replicasets', 'ReplicaSet')
export const revisions = kindAt('apps/v1', 'controllerrevisions', 'ControllerRevision')
export const rollingKinds = [
  deployments,
  kindAt('apps/v1', 'statefulsets', 'StatefulSet'),
  kindAt('apps/v1', 'daemonsets', 'DaemonSet'),
]
export const cronJobs = kindAt('batch/v1', 'cronjobs', 'CronJob')
export const jobs = kindAt('batch/v1', 'jobs', 'Job')
export const workloadKinds = [...rollingKinds, cronJobs, jobs]

export const isAmong = (kinds: Kind[], { id }: Kind): boolean => kinds.some((kind) => kind.id === id)

export const versionPath = ({ group, apiVersion }: Kind): string => `/${group === '' ? 'api' : 'apis'}/${apiVersion}`

export function pathOf(kind: Kind, { namespace, name }: { namespace?: string; name?: string } = {}): string {
  const parts = [
    ...(kind.isNamespaced && namespace ? ['namespaces', namespace] : []),
    kind.resource,
    ...(name ? [name] : []),
  ]
  return `${versionPath(kind)}/${parts.map(encodeURIComponent).join('/')}`
}

interface DiscoveredResource {
  resource: string
  responseKind?: { kind: string }
  scope: string
  verbs?: string[]
  shortNames?: string[]
  subresources?: { subresource: string }[]
}

interface Discovery {
  items: { metadata: { name?: string }; versions?: { version: string; resources?: DiscoveredResource[] }[] }[]
}

/** Every kind that can be listed, in the version that the server prefers. Empty until it is known. */
export const servedKinds = new Live<Kind[]>([])

export async function discover(): Promise<Kind[]> {
  const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
  const documents = await Promise.all(['/api', '/apis'].map((path) => requestApi<Discovery>(path, { accept })))
  const found = new Map<string, Kind>()
  for (const { metadata, versions = [] } of documents.flatMap(({ items }) => items)) {
    for (const { version, resources = [] } of versions) {
      for (const { resource, responseKind, scope, verbs = [], shortNames, subresources } of resources) {
        const isScalable = subresources?.some(({ subresource }) => subresource === 'scale')
        const own = { isNamespaced: scope === 'Namespaced', verbs, shortNames, isScalable }
        const kind = kindAt(
          metadata.name ? `${metadata.name}/${version}` : version,
          resource,
          responseKind?.kind ?? '',
          own,
        )
        if (verbs.includes('list') && !found.has(kind.id)) found.set(kind.id, kind)
      }
    }
  }
  servedKinds.set([...found.values()])
  return servedKinds.value
}

/** The kind that a reference or a manifest names. */
export function kindNamed(kinds: Kind[], named: { apiVersion?: unknown; kind?: unknown }): Kind | undefined {
  return kinds.find(({ group, kind }) => kind === named.kind && group === groupOf(String(named.apiVersion ?? '')))
}
