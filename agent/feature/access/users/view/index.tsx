import {
  Badge,
  Card,
  type Column,
  Failure,
  type FeatureView,
  Heading,
  requestApi,
  Table,
  useResponse,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type CertificateSummary, reportGroup, shortId, type UserOverview } from '../shared/summary.ts'

const tones = {
  active: 'good',
  unrecorded: 'warn',
  suspended: 'warn',
  refused: 'bad',
  revoked: 'bad',
  expired: 'quiet',
} as const
const dateOf = (timeMs: number) => new Date(timeMs).toISOString().slice(0, 10)

const columns: Column<CertificateSummary>[] = [
  { title: 'User', width: 16, value: ({ name }) => name },
  { title: 'Roles', width: 20, value: ({ roles = [] }) => roles.join(', ') },
  { title: 'Groups', width: 14, value: ({ groups }) => groups.join(', '), isMinor: true },
  {
    title: 'State',
    width: 12,
    value: ({ state }) => state,
    show: ({ state }) => <Badge tone={tones[state]}>{state}</Badge>,
  },
  { title: 'Certificate', width: 14, value: ({ id }) => shortId(id), isMinor: true },
  { title: 'Expires', width: 14, value: ({ expiresMs }) => dateOf(expiresMs), isMinor: true },
  { title: 'Node', width: 14, value: ({ node }) => node, isMinor: true },
]

async function requestReport(): Promise<UserOverview> {
  const body = { apiVersion: `${reportGroup}/v1`, kind: 'UserReport' }
  return (await requestApi<{ status: UserOverview }>(`/apis/${reportGroup}/v1/userreports`, { body })).status
}

function Users() {
  const { value, error } = useResponse(requestReport, [])
  return (
    <>
      <Heading title="Users" />
      <Failure error={error} />
      {value && (
        <Card title="Revoked users">
          <p>{value.revokedUsers.map(({ name }) => name).join(', ') || 'None.'}</p>
          <p>
            To end a user's access, run <code>skein user revoke NAME</code> on a node.
          </p>
        </Card>
      )}
      <Table<CertificateSummary & { key: string }>
        label="Client certificates"
        items={(value?.certificates ?? []).map((one) => ({ ...one, key: one.id }))}
        columns={columns}
        isLoading={!value && !error}
      />
    </>
  )
}

export const view: FeatureView = {
  page: {
    title: 'Users',
    icon: 'M8 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0M4 21a8 6 0 0 1 16 0',
    section: 'security',
    needs: () => ({ verb: 'create', group: reportGroup, resource: 'userreports' }),
    Component: Users,
  },
}
