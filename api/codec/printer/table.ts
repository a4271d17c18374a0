/**
 * Objects as meta.k8s.io/v1 Tables, which `kubectl get` asks for. Upstream's columns for the kinds of daily use
 * (pkg/printers/internalversion), NAME and AGE for the rest.
 */
import type { KubernetesObject } from '../../object/object.ts'
import { ageOf, columnsOf, nameOf, type Printer, printer, type RowCondition, type TableColumn } from './column.ts'
import { corePrinters } from './core.ts'
import { devicePrinters } from './device.ts'
import { flowPrinters } from './flow.ts'
import { metricsPrinters } from './metrics.ts'
import { podPrinter } from './pod.ts'
import { policyPrinters } from './policy.ts'
import { storagePrinters } from './storage.ts'
import { workloadPrinters } from './workload.ts'

export type { Printer, TableColumn } from './column.ts'

/** `?includeObject=`: what of the object goes with its row. */
export type IncludeObject = 'None' | 'Metadata' | 'Object'

export interface TableRow {
  cells: unknown[]
  conditions?: RowCondition[]
  object?: unknown
}

export interface Table {
  kind: 'Table'
  apiVersion: 'meta.k8s.io/v1' | 'meta.k8s.io/v1beta1'
  metadata: { resourceVersion?: string; continue?: string; remainingItemCount?: number }
  columnDefinitions: readonly TableColumn[] | null
  rows: TableRow[]
}

/** By group and kind, or group, version and kind where versions differ. */
const printers: Record<string, Printer> = {
  '/Pod': podPrinter,
  ...workloadPrinters,
  ...corePrinters,
  ...storagePrinters,
  ...policyPrinters,
  ...devicePrinters,
  ...flowPrinters,
  ...metricsPrinters,
}

const nameAndAge = printer(columnsOf('Name', 'Age'), (object, nowMs) => [nameOf(object), ageOf(object, nowMs)])

/** What upstream shows for kinds without a printer of their own. */
const nameAndDate = printer<KubernetesObject & { metadata?: { creationTimestamp?: string } }>(
  [...columnsOf('Name'), { ...columnsOf('Created At')[0]!, type: 'date' }],
  (object) => [nameOf(object), object.metadata?.creationTimestamp ?? ''],
)
const dated = new Set(['Role', 'ClusterRole', 'LimitRange', 'CustomResourceDefinition', 'CSIStorageCapacity'])

export function printerFor(group: string, version: string, kind: string): Printer {
  const own = printers[`${group}/${version}/${kind}`] ?? printers[`${group}/${kind}`]
  return own ?? (dated.has(kind) ? nameAndDate : nameAndAge)
}

export function tableRow(object: KubernetesObject, shown: Printer, include: IncludeObject, nowMs: number): TableRow {
  const row: TableRow = { cells: shown.cells(object, nowMs) }
  const conditions = shown.conditions?.(object) ?? []
  if (conditions.length > 0) row.conditions = conditions
  if (include === 'Object') row.object = object
  if (include === 'Metadata') {
    row.object = { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1', metadata: object.metadata }
  }
  return row
}

/** `withColumns` false: for the events of a watch after the first. */
export function createTable(
  objects: readonly KubernetesObject[],
  shown: Printer,
  options: {
    include: IncludeObject
    nowMs: number
    metadata?: Table['metadata']
    withColumns?: boolean
    apiVersion?: Table['apiVersion']
  },
): Table {
  return {
    kind: 'Table',
    apiVersion: options.apiVersion ?? 'meta.k8s.io/v1',
    metadata: options.metadata ?? {},
    columnDefinitions: options.withColumns === false ? null : shown.columns,
    rows: objects.map((object) => tableRow(object, shown, options.include, options.nowMs)),
  }
}
