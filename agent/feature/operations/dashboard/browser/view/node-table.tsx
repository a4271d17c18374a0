import type { Server } from '../../model/server.ts'
import { sumOf } from '../../model/workload.ts'
import { nodes } from '../cluster/kinds.ts'
import { useUsage } from '../cluster/usage.ts'
import { linkTo, linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { Badge, Use } from '../widget/indicators.tsx'
import { Card } from '../widget/layout.tsx'
import { type Column, Table } from '../widget/table.tsx'

const words = texts.mesh
const tones = {
  up: 'good',
  starting: 'warn',
  'agent-not-responding': 'bad',
  dead: 'bad',
  lost: 'bad',
  unknown: 'quiet',
  'cut-off': 'bad',
  notReady: 'bad',
  cordoned: 'warn',
  noWorker: 'good',
} as const

interface Props {
  title?: string
  servers: Server[]
  isLoading?: boolean
  lastColumn?: Column<Server>
}

export function ServerList({ title, servers, isLoading, lastColumn }: Props) {
  const usage = useUsage(nodes, {})
  const used = (name: 'cpu' | 'memory'): Column<Server> => ({
    title: texts.common[name],
    width: 18,
    isMinor: true,
    value: ({ key }) => usage.get(`/${key}`)?.[name] ?? 0,
    // The last measurement outlives a server.
    show: ({ key, node, state }) =>
      state !== 'dead' && <Use name={name} used={usage.get(`/${key}`)} of={sumOf([node?.status?.capacity ?? {}])} />,
  })
  const columns: Column<Server>[] = [
    {
      title: texts.common.name,
      width: 20,
      value: ({ key }) => key,
      show: (server) => (
        <>
          {server.key} <small title={server.address}>{server.address}</small>
        </>
      ),
    },
    {
      title: texts.common.state,
      width: 19,
      value: ({ state }) => state,
      show: ({ state }) => <Badge tone={tones[state]}>{words.states[state]}</Badge>,
    },
    {
      title: words.site,
      width: 14,
      isMinor: true,
      value: ({ site }) => site,
      show: ({ site }) =>
        site && (
          <a href={linkTo('sites', site)} tabIndex={-1}>
            {site}
          </a>
        ),
    },
    {
      title: words.role,
      width: 13,
      isMinor: Boolean(lastColumn),
      value: ({ role }) => (role ? words.roles[role] : ''),
    },
    { title: words.version, width: 12, isMinor: true, value: ({ version = '' }) => version },
    used('cpu'),
    used('memory'),
    ...(lastColumn ? [lastColumn] : []),
  ]
  const link = ({ key }: Server): string => linkToObject(nodes.id, { name: key })
  return (
    <Card title={title}>
      <Table
        label={texts.views.servers}
        items={servers}
        empty={texts.common.noMatch}
        {...{ columns, link, isLoading }}
      />
    </Card>
  )
}
