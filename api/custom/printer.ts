/** Upstream: pkg/registry/customresource/tableconvertor of k8s.io/apiextensions-apiserver. */
import { columnsOf, nameOf, type Printer, printer, since, type TableColumn } from '../codec/printer/column.ts'
import type { KubernetesObject } from '../object/object.ts'
import { modeOf, type ReplicatedVolume, replicatedVolumes } from '../object/volume-kind.ts'
import type { CustomResourceColumnDefinition } from '../schema/generated/types/apiextensions-v1.ts'
import { parseJsonPath } from './json-path.ts'

const age: CustomResourceColumnDefinition = {
  name: 'Age',
  type: 'date',
  jsonPath: '.metadata.creationTimestamp',
  description: columnsOf('Age')[0]!.description,
}

/** What `kubectl get` shows of a custom resource: the columns of its definition, else its age. */
export function customPrinter(given: readonly CustomResourceColumnDefinition[] = []): Printer {
  const columns = given.length === 0 ? [age] : given
  const read = columns.map(({ jsonPath, type }) => {
    const path = parseJsonPath(jsonPath)
    return (object: KubernetesObject, nowMs: number) => cellOf(path?.(object)[0], type, nowMs)
  })
  const shown = columns.map(({ name, type, format = '', description, jsonPath, priority = 0 }) => {
    const told = description || `Custom resource definition column (in JSONPath format): ${jsonPath}`
    return { name, type: type as TableColumn['type'], format, description: told, priority }
  })
  return printer([...columnsOf('Name'), ...shown], (object, nowMs) => [
    nameOf(object),
    ...read.map((cell) => cell(withEffectiveMode(object), nowMs)),
  ])
}

/** A Volume's row shows the mode in effect, which no JSONPath can compute. */
function withEffectiveMode(object: KubernetesObject): KubernetesObject {
  if (object.kind !== 'Volume' || !object.apiVersion?.startsWith(`${replicatedVolumes.group}/`)) return object
  const volume = object as ReplicatedVolume
  if (!volume.spec || !volume.status) return object
  const shown: ReplicatedVolume = { ...volume, spec: { ...volume.spec, mode: modeOf(volume) } }
  return shown
}

function cellOf(value: unknown, type: string, nowMs: number): unknown {
  if (value === undefined || value === null) return null
  switch (type) {
    case 'string':
      return typeof value === 'object' ? JSON.stringify(value) : String(value)
    case 'integer':
      return typeof value === 'number' ? Math.trunc(value) : null
    case 'number':
      return typeof value === 'number' ? value : null
    case 'boolean':
      return typeof value === 'boolean' ? value : null
    default:
      if (typeof value !== 'string') return null
      return Number.isNaN(Date.parse(value)) ? '<invalid>' : since(value, nowMs)
  }
}
