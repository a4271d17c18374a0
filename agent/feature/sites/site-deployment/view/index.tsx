import {
  Badge,
  type Column,
  Empty,
  type FeatureView,
  hasAny,
  lazyComponent,
  linkToObject,
  type Subject,
  stacks,
  Table,
} from '../../../operations/dashboard/browser/view-api.ts'
import { deploymentName, type SiteDeployment, type SiteProgress, siteDeployments } from '../shared/kind.ts'
import { siteStacks } from '../shared/stack.ts'

const tones = {
  Ready: 'good',
  Updating: 'moving',
  Waiting: 'quiet',
  Offline: 'warn',
  Failed: 'bad',
  Drifted: 'warn',
  Stopping: 'moving',
  Stopped: 'quiet',
} as const

const columns: Column<SiteProgress>[] = [
  { title: 'Site', width: 20, value: ({ site }) => site },
  {
    title: 'Status',
    width: 12,
    value: ({ phase }) => phase,
    show: ({ phase }) => <Badge tone={tones[phase]}>{phase}</Badge>,
  },
  { title: 'Updated', width: 9, value: ({ updated }) => (updated ? 'yes' : 'no') },
  { title: 'Message', width: 50, value: ({ message = '' }) => message, isMinor: true },
]

function Rollout({ object }: Subject) {
  const { metadata, status } = object as unknown as SiteDeployment
  const { namespace, name = '' } = metadata
  if (!status?.sites.length) return <Empty isLoading={!status}>{status?.message}</Empty>
  return (
    <Table<SiteProgress & { key: string }>
      label="Sites"
      items={status.sites.map((one) => ({ ...one, key: one.namespace ?? one.site }))}
      columns={columns}
      link={({ site, namespace: own }) =>
        own
          ? linkToObject('namespaces', { name: own })
          : linkToObject('deployments.apps', { namespace, name: deploymentName(name, site) })
      }
    />
  )
}

const kindIds = [siteDeployments, siteStacks].map(({ resource, group }) => `${resource}.${group}`)

export const view: FeatureView = {
  page: {
    title: 'Stacks',
    section: 'applications',
    icon: 'M4 14h16v6H4zM6 10h12M8 6h8',
    needs: () => ({ verb: 'list', group: stacks.group, resource: stacks.resource }),
    optional: {
      purpose: 'Install an application in each site, and update the sites in waves. Start by applying a SiteStack.',
      isInUse: () => hasAny(stacks),
    },
    Component: lazyComponent(async () => (await import('./stacks.tsx')).Stacks),
  },
  objectTab: { title: 'Sites', Component: Rollout, appliesTo: ({ kind }) => kindIds.includes(kind.id) },
}
