import {
  ActionButton,
  Age,
  actionColumn,
  Badge,
  Card,
  type Column,
  Failure,
  Heading,
  kindAt,
  linkToObject,
  momentText,
  RefreshButton,
  Table,
  useAdmin,
  useCollection,
} from '../../dashboard/browser/view-api.ts'
import type { JoinToken, Member } from '../shared/responses.ts'
import { AddServer, RevokeToken } from './join.tsx'
import { RemoveServer } from './remove.tsx'

const nodeKind = kindAt('v1', 'nodes', 'Node', { isNamespaced: false })
const states = { 'this node': 'This node', linked: 'Connected', away: 'No link' }
const roleText = ({ role }: { role?: string }) => (role === 'edge' ? 'Edge node' : 'Full peer')

const memberColumns: Column<Member>[] = [
  { title: 'Server', width: 20, value: ({ name }) => name },
  {
    title: 'State',
    width: 20,
    value: ({ state }) => state,
    show: ({ state }) => <Badge tone={state === 'away' ? 'warn' : 'good'}>{states[state]}</Badge>,
  },
  { title: 'Role', width: 12, value: roleText, isMinor: true },
  { title: 'Addresses', width: 32, value: ({ addresses }) => addresses.join(', '), isMinor: true },
  {
    title: 'Joined',
    width: 10,
    value: ({ joined }) => joined,
    show: ({ joined }) => <Age time={joined} />,
    isMinor: true,
  },
  actionColumn(
    14,
    ({ name, state }) =>
      state !== 'this node' && (
        <ActionButton call="node-drain-remove" dialog={<RemoveServer name={name} />}>
          Remove
        </ActionButton>
      ),
  ),
]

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

export function Servers() {
  // Both calls are local, so they can be repeated whenever a Node changes.
  const version = useCollection(nodeKind, {}).rows
  const members = useAdmin<Member[]>('node-list', {}, { version })
  const tokens = useAdmin<JoinToken[]>('token-list', {}, { version })
  return (
    <>
      <Heading title="Servers">
        <RefreshButton />
        <ActionButton call="token-create" look="primary" dialog={<AddServer />}>
          Add a server
        </ActionButton>
      </Heading>
      <Failure error={members.error ?? tokens.error} />
      <Table<Member & { key: string }>
        label="Servers"
        items={members.value?.map((member) => ({ ...member, key: member.name })) ?? []}
        columns={memberColumns}
        isLoading={members.isLoading}
        link={({ name }) => linkToObject(nodeKind.id, { name })}
      />
      {tokens.value && (
        <Card title="Valid join tokens">
          <Table<JoinToken & { key: string }>
            label="Join tokens"
            items={tokens.value.filter(({ fault }) => !fault).map((token) => ({ ...token, key: token.id }))}
            columns={tokenColumns}
            empty="There is no valid join token."
          />
        </Card>
      )}
    </>
  )
}
