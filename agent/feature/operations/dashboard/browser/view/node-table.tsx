import { edgeLabel } from '../../../../../../api/object/edge-node.ts'
import { siteOf, verdictOf } from '../../../../../../api/object/site.ts'
import { holds, sumOf } from '../../model/workload.ts'
import { type Row, useCollection } from '../cluster/collection.ts'
import { nodes } from '../cluster/kinds.ts'
import { useMesh } from '../cluster/mesh.ts'
import { useUsage } from '../cluster/usage.ts'
import { linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { Badge, Use } from '../widget/indicators.tsx'
import { Card } from '../widget/layout.tsx'
import { type Column, Table } from '../widget/table.tsx'

const words = texts.mesh
const tones = {
  silent: 'bad',
  notReady: 'bad',
  cordoned: 'warn',
  ready: 'good',
  dead: 'bad',
  'cut-off': 'warn',
  lost: 'bad',
} as const

export function NodeTable() {
  const { rows, isLoading } = useCollection(nodes, {})
  const usage = useUsage(nodes, {})
  const { view } = useMesh()
  const memberOf = ({ object }: Row) => view?.nodes.find(({ name }) => name === object.metadata.name)
  const stateOf = (row: Row): keyof typeof tones => {
    // The mesh knows long before the Node object says so.
    if (memberOf(row)?.answers === false) return verdictOf(row.object) ?? 'silent'
    if (!holds(row.object, 'Ready')) return 'notReady'
    return row.object.spec?.unschedulable ? 'cordoned' : 'ready'
  }
  const roleOf = (row: Row) => {
    if (row.object.metadata.labels?.[edgeLabel]) return words.roles.edge
    const member = memberOf(row)
    return member ? words.roles[member.role] : ''
  }
  const used = (name: 'cpu' | 'memory'): Column<Row> => ({
    title: texts.common[name],
    width: 22,
    isMinor: true,
    value: ({ key }) => usage.get(key)?.[name] ?? 0,
    show: ({ key, object }) => <Use name={name} used={usage.get(key)} of={sumOf([object.status?.capacity ?? {}])} />,
  })
  const columns: Column<Row>[] = [
    { title: texts.common.node, width: 18, value: ({ object }) => object.metadata.name! },
    {
      title: texts.common.state,
      width: 22,
      value: stateOf,
      show: (row) => <Badge tone={tones[stateOf(row)]}>{words.states[stateOf(row)]}</Badge>,
    },
    { title: words.site, width: 14, isMinor: true, value: ({ object }) => siteOf(object) ?? '' },
    { title: words.role, width: 12, value: roleOf },
    used('cpu'),
    used('memory'),
    { title: words.version, width: 10, isMinor: true, value: (row) => memberOf(row)?.version ?? '' },
  ]
  const link = ({ object }: Row) => linkToObject(nodes.id, object.metadata)
  return (
    <Card>
      <Table label={texts.oftenUsed.nodes} items={rows} {...{ columns, link, isLoading }} />
    </Card>
  )
}
