import {
  Badge,
  Card,
  type Column,
  Failure,
  Heading,
  RefreshButton,
  Table,
  useAdmin,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { ConnectReport, ProfileSummary, SessionSummary } from '../shared/report.ts'

type Row = ProfileSummary & { key: string; sessions: SessionSummary[] }

const stateOf = ({ state, sessions }: Row) => (sessions.length > 0 ? 'connected' : state)
const toneOf = ({ state, sessions }: Row) => (sessions.length > 0 ? 'good' : state === 'active' ? 'quiet' : 'bad')

const columns: Column<Row>[] = [
  { title: 'User', width: 17, value: ({ user }) => user },
  { title: 'Profile', width: 17, value: ({ id }) => id.slice(0, 12) },
  { title: 'State', width: 17, value: stateOf, show: (row) => <Badge tone={toneOf(row)}>{stateOf(row)}</Badge> },
  {
    title: 'Sessions',
    width: 26,
    value: ({ sessions }) => sessions.map(({ node, address }) => `${node} from ${address ?? 'a relay'}`).join(', '),
    isMinor: true,
  },
  {
    title: 'Connections',
    width: 12,
    value: ({ sessions }) => sessions.reduce((sum, { connections }) => sum + connections, 0),
    isMinor: true,
  },
  {
    title: 'Expires',
    width: 12,
    value: ({ expiresMs }) => new Date(expiresMs).toISOString().slice(0, 10),
    isMinor: true,
  },
]

export function RemoteAccess() {
  const { value, error, isLoading } = useAdmin<ConnectReport>('connect-list')
  const rows = value?.profiles.map((one) => ({
    ...one,
    key: one.id,
    sessions: value.sessions.filter(({ id }) => id === one.id),
  }))
  return (
    <>
      <Heading title="Remote access">
        <RefreshButton />
      </Heading>
      <Failure error={error} />
      {value && (
        <Card title="Connect a laptop">
          <p>
            On a node, <code>skein connect add USER --out FILE</code> creates a profile for a laptop, and{' '}
            <code>skein connect remove ID</code> ends its access.
          </p>
          {value.unreachableNodes.length > 0 && <p>No response from: {value.unreachableNodes.join(', ')}</p>}
        </Card>
      )}
      <Card title="Profiles">
        <Table<Row>
          label="Profiles"
          items={rows ?? []}
          columns={columns}
          isLoading={isLoading}
          empty="There are no profiles."
        />
      </Card>
    </>
  )
}
