import { useState } from 'preact/hooks'
import { statusLines } from '../../../../../../api/object/health/server-state.ts'
import type { Server } from '../../model/server.ts'
import { byName } from '../../model/site.ts'
import { useMesh } from '../cluster/mesh.ts'
import { useServers } from '../cluster/servers.ts'
import { featureViews } from '../extension/installed.ts'
import { matcher } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { actionColumn } from '../widget/action.tsx'
import { Search } from '../widget/controls.tsx'
import { Failure, Heading } from '../widget/layout.tsx'
import { Mesh, quorumText } from './mesh.tsx'
import { ServerList } from './node-table.tsx'
import { TrafficTable } from './traffic-table.tsx'

const parts = featureViews.flatMap(({ name, servers }) => (servers ? { ...servers, name } : []))
const actions = actionColumn<Server>(
  14,
  ({ key, isOtherMember }) =>
    isOtherMember && parts.map(({ name, RowAction }) => RowAction && <RowAction key={name} name={key} />),
)

function versionsText(servers: Server[]): string {
  const groups = [...Map.groupBy(servers, ({ version = texts.servers.unknownVersion }) => version)]
  return texts.servers.versions(groups.sort(([a], [b]) => byName(a, b)).map(([version, own]) => [version, own.length]))
}

function StatusNote({ server: { key, status, role, mayBeGone } }: { server: Server }) {
  const [line] = statusLines(key, status)
  return line ? (
    <p>
      {line}{' '}
      {mayBeGone &&
        parts.map(
          ({ name, RepairAction }) => RepairAction && <RepairAction key={name} name={key} isEdge={role === 'edge'} />,
        )}
    </p>
  ) : null
}

export function Servers() {
  const [filter, setFilter] = useState('')
  const { view, error: meshError } = useMesh()
  const { servers, isLoading, error } = useServers()
  const fits = matcher(filter)
  const shown = servers.filter((one) =>
    fits([one.key, one.site, texts.mesh.states[one.state], one.role, one.version].join(' ')),
  )
  const names = shown.map(({ key }) => key)
  return (
    <>
      <Heading title={texts.views.servers}>
        <Search label={texts.common.filter} value={filter} set={setFilter} />
        {parts.map(({ name, Action }) => Action && <Action key={name} />)}
      </Heading>
      <p role="status">{view && servers.length > 0 && `${quorumText(view.nodes)} ${versionsText(servers)}`}</p>
      <Failure error={error ?? meshError} />
      {parts.map(({ name, Above }) => Above && <Above key={name} />)}
      <ServerList
        servers={shown}
        isLoading={isLoading}
        lastColumn={servers.some((one) => one.isOtherMember) ? actions : undefined}
      />
      {shown.map((server) => (
        <StatusNote key={server.key} server={server} />
      ))}
      {view && <Mesh view={view} servers={shown} />}
      {view && <TrafficTable nodes={view.nodes.filter(({ name }) => names.includes(name))} />}
      {parts.map(({ name, Below }) => Below && <Below key={name} />)}
    </>
  )
}
