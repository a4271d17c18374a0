import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import {
  Badge,
  Card,
  type Column,
  Empty,
  Failure,
  type FeatureView,
  Heading,
  hasAny,
  kindAt,
  Table,
  useCollection,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type Session, sessionsAnnotation, sessionsOf, stateText } from '../shared/sessions.ts'

type Row = Session & { key: string; node: string }

const nodeKind = kindAt('v1', 'nodes', 'Node')

const columns: Column<Row>[] = [
  { title: 'Peer', width: 20, value: ({ peer }) => peer },
  { title: 'Address', width: 22, value: ({ address }) => address, isMinor: true },
  { title: 'Node', width: 20, value: ({ node }) => node },
  {
    title: 'State',
    width: 24,
    value: stateText,
    show: (row) => (
      <Badge tone={row.state === 'established' && !row.isFlapping ? 'good' : 'bad'}>{stateText(row)}</Badge>
    ),
  },
  { title: 'BFD', width: 10, value: ({ bfd }) => bfd ?? 'off', isMinor: true },
]

function Sessions() {
  const { rows, error, isLoading } = useCollection(nodeKind, {})
  const items = rows.flatMap(({ key, object }) =>
    sessionsOf(object as unknown as Node).map((session) => ({
      ...session,
      key: `${key}/${session.peer}`,
      node: object.metadata.name!,
    })),
  )
  const failing = items.filter(({ problem }) => problem)
  return (
    <>
      <Heading title="BGP" />
      <Failure error={error} />
      {failing.length > 0 && (
        <Card title="Problems">
          {failing.map(({ key, node, peer, problem }) => (
            <p key={key}>{`${peer} on ${node}: ${problem}`}</p>
          ))}
        </Card>
      )}
      {items.length > 0 && (
        <Card title="Sessions">
          <Table<Row> label="BGP sessions" items={items} columns={columns} />
        </Card>
      )}
      {items.length === 0 && !error && (
        <Empty isLoading={isLoading}>No node has a BGP session. Add a router with skein bgp add.</Empty>
      )}
    </>
  )
}

export const view: FeatureView = {
  page: {
    title: 'BGP',
    icon: 'M8 4h8v5H8zM12 9v11M5 20v-6h14v6',
    section: 'network',
    needs: () => ({ verb: 'list', group: '', resource: 'nodes' }),
    optional: {
      purpose: 'Announce Service addresses to routers. Start with skein bgp add.',
      isInUse: () => hasAny(nodeKind, {}, sessionsAnnotation),
    },
    Component: Sessions,
  },
}
