import {
  Badge,
  Card,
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
const upgradeKind = kindAt(`${upgrades.group}/${upgrades.version}`, upgrades.resource, upgrades.kind)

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
    width: 18,
    value: ({ phase }) => phase,
    show: ({ phase }) => <Badge tone={tones[phase]}>{phase}</Badge>,
  },
  { title: 'Version', width: 10, value: ({ version }) => version },
  { title: 'Message', width: 50, value: ({ message }) => message, isMinor: true },
]

function summaryOf({ status = {} }: Upgrade): string {
  const direction = status.goal?.includes('/back/') ? 'Rollback from' : 'Upgrade to'
  return `${direction} ${status.version}: ${status.phase}; ${status.message}`
}

/** With `isBrief`, only the nodes that are busy or need attention are listed. */
function Progress({ object, isBrief }: Pick<Subject, 'object'> & { isBrief?: boolean }) {
  const { status } = object as unknown as Upgrade
  // A node that has been offline since the start is not in the status.
  const names = useCollection(nodeKind, {}).rows.map((row) => row.object.metadata.name!)
  if (!status?.phase) return <Empty isLoading>Waiting for the leader.</Empty>
  const rows = [...new Set([...names, ...Object.keys(status.nodes ?? {})])].map((key): Row => {
    const report = status.nodes?.[key]
    if (report && report.goal === status.goal) return { ...report, key }
    return { key, phase: 'Pending', version: report?.version ?? '', message: 'has not reported yet' }
  })
  const counts = [...Map.groupBy(rows, ({ phase }) => phase)].map(([phase, own]) => `${own.length} ${phase}`)
  const shown = rows.filter(({ phase }) => !isBrief || !['Pending', 'Staged', 'Done'].includes(phase))
  return (
    <>
      <p>{summaryOf(object as unknown as Upgrade)}</p>
      <p>Nodes: {counts.join(', ')}</p>
      {shown.length > 0 && (
        <Table<Row>
          label="Nodes"
          items={shown}
          columns={columns}
          link={({ key }) => linkToObject('nodes', { name: key })}
        />
      )}
    </>
  )
}

/** A finished upgrade or rollback takes one line, and a confirmed upgrade is not shown. */
function CurrentUpgrade() {
  const object = useCollection(upgradeKind, {}).rows[0]?.object
  const phase = object?.status?.phase
  if (!object || phase === 'Confirmed') return null
  if (phase === 'Upgraded' || phase === 'RolledBack')
    return <p class="note quiet">{summaryOf(object as unknown as Upgrade)}</p>
  return (
    <Card title="Upgrade" actions={<a href={linkToObject(upgradeKind.id, object.metadata, 'upgrade')}>All nodes</a>}>
      <Progress object={object} isBrief />
    </Card>
  )
}

export const view: FeatureView = {
  servers: { Above: CurrentUpgrade },
  objectTab: {
    title: 'Progress',
    Component: Progress,
    appliesTo: ({ kind }) => kind.id === upgradeKind.id,
  },
}
