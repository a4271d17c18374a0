import { useState } from 'preact/hooks'
import { byName } from '../../model/site.ts'
import { useAdmin } from '../cluster/admin.ts'
import { useCollection } from '../cluster/collection.ts'
import { nodes } from '../cluster/kinds.ts'
import { useMesh } from '../cluster/mesh.ts'
import { type Server, useServers } from '../cluster/servers.ts'
import { featureViews } from '../extension/installed.ts'
import { matcher } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { actionColumn } from '../widget/action.tsx'
import { Search } from '../widget/controls.tsx'
import { Failure, Heading } from '../widget/layout.tsx'
import { Mesh, quorumText } from './mesh.tsx'
import { NodeTable } from './node-table.tsx'
import { TrafficTable } from './traffic-table.tsx'

/** An item of `node-list`. */
type Member = { name: string; state: string; addresses: string[] }

const parts = featureViews.flatMap(({ name, servers }) => (servers ? { ...servers, name } : []))

function versionsText(servers: Server[]): string {
  const groups = [...Map.groupBy(servers, ({ version = texts.servers.unknownVersion }) => version)]
  return texts.servers.versions(groups.sort(([a], [b]) => byName(a, b)).map(([version, own]) => [version, own.length]))
}

export function Servers() {
  const [filter, setFilter] = useState('')
  const { view, error: meshError } = useMesh()
  // The call is local, so it can be repeated whenever a Node changes.
  const listed = useAdmin<Member[]>('node-list', {}, { version: useCollection(nodes, {}).rows })
  const members = new Map(listed.value?.map((member) => [member.name, member]))
  const { servers, error } = useServers([...members.keys()])
  const detailOf = ({ key }: Server): string | undefined => members.get(key)?.addresses.join(', ')
  const fits = matcher(filter)
  const shown = servers.filter((one) =>
    fits([one.key, one.site, texts.mesh.states[one.state], one.role, one.version].join(' ')),
  )
  const names = shown.map(({ key }) => key)
  const actions = actionColumn<Server>(14, ({ key }) => {
    const isOther = members.has(key) && members.get(key)!.state !== 'this node'
    return isOther && parts.map(({ name, RowAction }) => RowAction && <RowAction key={name} name={key} />)
  })
  return (
    <>
      <Heading title={texts.views.servers}>
        <Search label={texts.common.filter} value={filter} set={setFilter} />
        {parts.map(({ name, Action }) => Action && <Action key={name} />)}
      </Heading>
      <p role="status">{view && servers.length > 0 && `${quorumText(view.nodes)} ${versionsText(servers)}`}</p>
      <Failure error={error ?? meshError ?? listed.error} />
      {parts.map(({ name, Above }) => Above && <Above key={name} />)}
      <NodeTable servers={shown} detailOf={detailOf} lastColumn={members.size > 1 ? actions : undefined} />
      {view && <Mesh {...{ view, names }} />}
      {view && <TrafficTable nodes={view.nodes.filter(({ name }) => names.includes(name))} />}
      {parts.map(({ name, Below }) => Below && <Below key={name} />)}
    </>
  )
}
