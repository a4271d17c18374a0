import {
  ActionButton,
  actionColumn,
  Card,
  type Column,
  Failure,
  kindAt,
  momentText,
  RefreshButton,
  Table,
  useAdmin,
  useCollection,
} from '../../dashboard/browser/view-api.ts'
import type { JoinToken } from '../shared/responses.ts'
import { RevokeToken } from './join.tsx'

const nodeKind = kindAt('v1', 'nodes', 'Node', { isNamespaced: false })
const roleText = ({ role }: { role?: string }) => (role === 'edge' ? 'Edge node' : 'Full peer')

const tokenColumns: Column<JoinToken>[] = [
  { title: 'ID', width: 20, value: ({ id }) => id },
  { title: 'Used', width: 20, value: ({ uses, maxUses }) => `${uses} of ${maxUses}` },
  { title: 'Role', width: 12, value: roleText, isMinor: true },
  {
    title: 'Expires',
    width: 42,
    value: ({ expires }) => expires,
    show: ({ expires }) => momentText(expires),
    isMinor: true,
  },
  actionColumn(14, ({ id }) => (
    <ActionButton call="token-revoke" dialog={<RevokeToken id={id} />}>
      Revoke
    </ActionButton>
  )),
]

export function JoinTokens() {
  // The call is local, so it can be repeated whenever a Node changes.
  const { value, error } = useAdmin<JoinToken[]>('token-list', {}, { version: useCollection(nodeKind, {}).rows })
  if (!value) return <Failure error={error} />
  return (
    <Card title="Valid join tokens" actions={<RefreshButton />}>
      <Table<JoinToken & { key: string }>
        label="Join tokens"
        items={value.filter(({ fault }) => !fault).map((token) => ({ ...token, key: token.id }))}
        columns={tokenColumns}
        empty="There is no valid join token."
      />
    </Card>
  )
}
