/** Decides whether a node's version of a file may replace the cluster's version. DESIGN.md gives the reasons. Pure. */
import { digestOf, type Manifest, type ObjectName, objectKey, objectText } from './parse.ts'
import type { FileStatus } from './rpc.ts'

/** The oldest are forgotten first. */
const maxOrphans = 200

export interface RecordedObject extends ObjectName {
  digest: string
  /** The length of its JSON and the path of its last field, for detecting truncation. */
  length: number
  lastField: string[]
  /** The digest of that field's last line, if it is a text of several lines. */
  lastLine?: string
  isPending: boolean
}

/** The cluster's version of a file. It is stored, so fields may only be added. */
export interface FileRecord extends Pick<Manifest, 'digest' | 'ending'> {
  file: string
  /** Random, and new for each change, even one that restores earlier content. */
  version: string
  node: string
  time: string
  objects: RecordedObject[]
  /** Objects that only earlier versions had. */
  orphans: ObjectName[]
}

/** All by file name. */
export interface Situation {
  manifests: ReadonlyMap<string, Manifest>
  records: ReadonlyMap<string, FileRecord>
  /** The `version` of the record that this node's file last matched. */
  bases: ReadonlyMap<string, string>
  /** The files that were renamed into place. */
  renamed?: ReadonlySet<string>
}

/** Why a file that differs from its record must not be applied, or undefined if it may. */
export function obstacleTo(
  file: string,
  { manifests, records, bases, renamed }: Situation,
  isForced: boolean,
): FileStatus | undefined {
  const manifest = manifests.get(file)!
  const record = records.get(file)
  const held = (reason: string): FileStatus => ({ file, state: 'held', reason })
  if (manifest.objects.length === 0) return { file, state: 'skipped', reason: 'it contains no objects' }
  const bodies = new Map(manifest.objects.map((object) => [objectKey(object), object.body]))
  for (const other of records.values()) {
    if (other.file === file) continue
    for (const shared of other.objects.filter((object) => bodies.has(objectKey(object)))) {
      const key = objectKey(shared)
      const twin = manifests.get(other.file)?.objects.find((object) => objectKey(object) === key)
      if (twin && !Bun.deepEquals(twin.body, bodies.get(key))) {
        return {
          file,
          state: 'failed',
          reason: `${other.file} defines ${objectText(shared)} differently: keep one definition`,
        }
      }
      if (!isForced && bases.get(other.file) !== other.version && shared.digest !== digestOf(bodies.get(key)!)) {
        return held(`${other.node} applied ${objectText(shared)} from ${other.file} at ${other.time}`)
      }
    }
  }
  if (isForced) return undefined
  if (record === undefined)
    return bases.has(file) ? held('its record was deleted, or the cluster was restored') : undefined
  if (bases.get(file) !== record.version) return held(`${record.node} applied a different version at ${record.time}`)
  return looksTruncated(manifest, record, renamed?.has(file) ?? false)
    ? held(`it may be truncated in ${objectText(manifest.objects.at(-1)!)}`)
    : undefined
}

/** Truncated YAML is often valid, and applying it would remove the missing fields from its last object. */
function looksTruncated({ objects, ending }: Manifest, record: FileRecord, wasRenamed: boolean): boolean {
  const last = objects.at(-1)!
  const before = record.objects.find((object) => objectKey(object) === objectKey(last))
  // If the API refused the object, removing a field is the usual correction.
  if (before === undefined || before.isPending || ending === 'brace') return false
  const lastValue = valueAt(last.body, before.lastField)
  const length = JSON.stringify(last.body).length
  const lostNewline = ending === 'other' && record.ending === 'newline'
  // A key that has lost its value is read as null, which may be the longer JSON.
  if (lastValue === null && (length < before.length || lostNewline)) return true
  // An incomplete download may be renamed too, but it rarely ends with a whole line.
  if (wasRenamed && !lostNewline) return false
  const lostObjects = before !== record.objects.at(-1) && objects.length < record.objects.length
  const lostLines = before.lastLine !== undefined && before.lastLine !== lastLineOf(lastValue)
  return length < before.length && (lastValue === undefined || lostLines || lostNewline || lostObjects)
}

const valueAt = (root: unknown, path: readonly string[]): unknown =>
  path.reduce((value, key) => Object(value)[key], root)

const lastLineOf = (value: unknown): string | undefined =>
  typeof value === 'string' && value.includes('\n') ? digestOf(value.trimEnd().split('\n').slice(-1)) : undefined

function lastFieldOf(value: unknown): string[] {
  const last = typeof value === 'object' && value !== null ? Object.entries(value).at(-1) : undefined
  return last ? [last[0], ...lastFieldOf(last[1])] : []
}

/** The record of a new version, none of whose objects is applied yet. */
export function nextRecord(
  { objects, digest, ending }: Manifest,
  previous: FileRecord | undefined,
  change: Pick<FileRecord, 'file' | 'version' | 'node' | 'time'>,
): FileRecord {
  const keys = new Set(objects.map(objectKey))
  const earlier = previous ? [...previous.orphans, ...previous.objects] : []
  return {
    ...change,
    digest,
    ending,
    objects: objects.map(({ body, ...name }) => ({
      ...name,
      digest: digestOf(body),
      length: JSON.stringify(body).length,
      lastField: lastFieldOf(body),
      lastLine: lastLineOf(valueAt(body, lastFieldOf(body))),
      isPending: true,
    })),
    orphans: earlier.filter((object) => !keys.has(objectKey(object))).slice(-maxOrphans),
  }
}

/** `*` stands for all other kinds. Webhooks are last, because they would block objects until their pods run. */
const kindOrder = [
  ['Namespace', 'CustomResourceDefinition'],
  ['ServiceAccount', 'Secret', 'ConfigMap', 'LimitRange', 'ResourceQuota', 'NetworkPolicy'],
  ['PriorityClass', 'RuntimeClass', 'StorageClass', 'IngressClass', 'Role', 'ClusterRole'],
  ['RoleBinding', 'ClusterRoleBinding', 'Service'],
  // A first pool installs its CRD, unless MetalLB's chart is about to.
  ['HelmChartConfig', 'HelmChart'],
  ['*'],
  ['APIService', 'MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration'],
].flat()

export const rankOf = ({ kind }: ObjectName): number => kindOrder.indexOf(kindOrder.includes(kind) ? kind : '*')
