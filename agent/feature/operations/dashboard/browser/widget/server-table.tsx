import { toneOf } from '../../model/workload.ts'
import type { Collection, Row, ServerColumn } from '../cluster/collection.ts'
import { type Kind, pods } from '../cluster/kinds.ts'
import { restartsOf, useNodeHealth } from '../cluster/workloads.ts'
import { linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { Age, Badge } from './indicators.tsx'
import { Failure } from './layout.tsx'
import { type Column, Table } from './table.tsx'

interface Props {
  kind: Kind
  list: Collection
  filter?: string
  withNamespace?: boolean
  isWide?: boolean
}

/** Widths are computed from the first rows, so that they stay fixed during scrolling. */
function textColumn(title: string, value: (row: Row) => string, rows: Row[]): Column<Row> {
  const longest = Math.max(title.length, ...rows.slice(0, 100).map((row) => value(row).length))
  return { title, value, width: Math.min(44, longest) + 5 }
}

export function cellOf(kind: Kind, name: string): Partial<Column<Row>> {
  if (name === 'Age') {
    return {
      value: ({ object }) => -Date.parse(object.metadata.creationTimestamp ?? ''),
      show: ({ object }) => <Age time={object.metadata.creationTimestamp} />,
    }
  }
  if (name === 'Restarts' && kind.id === pods.id) return { value: restartsOf, width: 12 }
  if (name !== 'Status') return {}
  return { width: 22, show: ({ cells: { Status } }) => Status && <Badge tone={toneOf(Status)}>{Status}</Badge> }
}

/** The columns are the server's, as `kubectl get` shows them. */
export function ServerTable({ kind, list, filter, withNamespace, isWide }: Props) {
  const { rows, error, isLoading } = useNodeHealth(kind, list)
  const isShown = ({ name, priority }: ServerColumn) => name !== 'Name' && (isWide || !priority || name === 'Node')
  const served = list.columns.filter(isShown).map(({ name }) => name)
  const onPhone = served.includes('Status') ? 'Status' : served[0]
  const namespace = textColumn(texts.common.namespace, ({ object }) => object.metadata.namespace ?? '', rows)
  const columns = [
    textColumn(texts.common.name, ({ object }) => object.metadata.name!, rows),
    ...(withNamespace && kind.isNamespaced ? [{ ...namespace, isMinor: true }] : []),
    ...served.map((name) => ({
      ...textColumn(name, ({ cells }) => cells[name] ?? '', rows),
      ...cellOf(kind, name),
      isMinor: name !== onPhone,
    })),
  ]
  const link = ({ object }: Row) => linkToObject(kind.id, object.metadata)
  if (error) return <Failure error={error} />
  return <Table label={kind.kind} items={rows} {...{ columns, link, filter, isLoading }} />
}
