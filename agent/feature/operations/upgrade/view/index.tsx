import {
  Badge,
  type Column,
  Empty,
  type FeatureView,
  kindAt,
  linkToObject,
  type Subject,
  Table,
  useCollection,
} from '../../dashboard/browser/view-api.ts'
import { type NodeReport, type Upgrade, upgrades } from '../shared/kind.ts'

type Row = Pick<NodeReport, 'phase' | 'version' | 'message'> & { key: string }

const nodeKind = kindAt('v1', 'nodes', 'Node')

const tones = {
  Pending: 'quiet',
  Downloading: 'moving',
  Blocked: 'warn',
  Manual: 'warn',
  Staged: 'quiet',
  Trial: 'moving',
  Done: 'good',
  Failed: 'bad',
} as const

const columns: Column<Row>[] = [
  { title: 'Node', width: 20, value: ({ key }) => key },
  {
    title: 'Status',
    width: 12,
    value: ({ phase }) => phase,
    show: ({ phase }) => <Badge tone={tones[phase]}>{phase}</Badge>,
  },
  { title: 'Version', width: 10, value: ({ version }) => version },
  { title: 'Message', width: 50, value: ({ message }) => message, isMinor: true },
]

function Progress({ object }: Subject) {
  const { status } = object as unknown as Upgrade
  // A node that has been offline since the start is not in the status.
  const names = useCollection(nodeKind, {}).rows.map((row) => row.object.metadata.name!)
  if (!status?.phase) return <Empty isLoading>Waiting for the leader.</Empty>
  const rows = [...new Set([...names, ...Object.keys(status.nodes ?? {})])].map((key): Row => {
    const report = status.nodes?.[key]
    if (report && report.goal === status.goal) return { ...report, key }
    return { key, phase: 'Pending', version: report?.version ?? '', message: 'has not reported yet' }
  })
  return (
    <>
      <p>{`Upgrade to ${status.version}: ${status.phase}; ${status.message}`}</p>
      <Table<Row>
        label="Nodes"
        items={rows}
        columns={columns}
        link={({ key }) => linkToObject('nodes', { name: key })}
      />
    </>
  )
}

export const view: FeatureView = {
  objectTab: {
    title: 'Progress',
    Component: Progress,
    appliesTo: ({ kind }) => kind.id === `${upgrades.resource}.${upgrades.group}`,
  },
}
