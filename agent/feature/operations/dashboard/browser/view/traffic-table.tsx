import type { MeshNode, TrafficSummary } from '../../model/protocol.ts'
import { linkToObject } from '../state/route.ts'
import { numberText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Card } from '../widget/layout.tsx'
import { type Column, Table } from '../widget/table.tsx'

type Row = TrafficSummary & { key: string }

const words = texts.mesh.traffic
const todayOf = ({ today }: Row) => Object.values(today).reduce((sum, megabytes) => sum + megabytes, 0)

function amount(title: string, of: (row: Row) => number | undefined, isMinor: boolean): Column<Row> {
  const show = (row: Row) => (of(row) === undefined ? '' : numberText(of(row)!))
  return { title, width: 11, isMinor, value: (row) => of(row) ?? 0, show }
}

function todayText(row: Row): string {
  const used = numberText(todayOf(row))
  return row.budget === undefined ? used : words.ofBudget(used, numberText(row.budget))
}

const columns: Column<Row>[] = [
  { title: texts.common.node, width: 18, value: ({ key }) => key },
  { title: words.today, width: 14, value: todayOf, show: todayText },
  ...Object.entries(words.purposes).map(([purpose, title]) =>
    amount(title, ({ today }) => today[purpose as keyof Row['today']], true),
  ),
  amount(words.yesterday, ({ yesterday }) => yesterday, true),
  amount(words.month, ({ last31Days }) => last31Days, false),
]

export function TrafficTable({ nodes }: { nodes: MeshNode[] }) {
  const rows = nodes.flatMap(({ name, traffic }) => (traffic ? { ...traffic, key: name } : []))
  if (rows.length === 0) return null
  return (
    <Card title={words.title}>
      <Table
        label={words.title}
        items={rows}
        columns={columns}
        link={({ key }) => linkToObject('nodes', { name: key })}
      />
      <p class="legend">{words.note}</p>
    </Card>
  )
}
