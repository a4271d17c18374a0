import type {
  ConfigMap,
  Container,
  DownwardAPIVolumeFile,
  KeyToPath,
  Pod,
  Secret,
} from '../../../../api/schema/generated/types/core-v1.ts'
import { type FieldContext, fieldValue, resourceValue } from '../../model/downward-api.ts'
import type { VolumeFile } from '../filesystem/atomic-writer.ts'

/** An object or key that a volume needs is missing, so the pod waits. */
export class VolumeContentError extends Error {
  override readonly name = 'VolumeContentError'
}

interface DataSource {
  name: string
  namespace: string
  items?: KeyToPath[]
  optional?: boolean
  defaultMode: number
}

/** Files of a ConfigMap's or Secret's keys, all or those of `items`. */
export function dataFiles(
  kind: 'configmap' | 'secret',
  object: ConfigMap | Secret | undefined,
  source: DataSource,
): VolumeFile[] {
  const { name, namespace, items, optional, defaultMode } = source
  if (!object) {
    if (optional) return []
    throw new VolumeContentError(`${kind} "${name}" not found`)
  }
  const { data = {}, binaryData = {} } = object as Record<string, Record<string, string> | undefined>
  // Only the keys that are asked for are decoded: many volumes may each take one key of a large object.
  const contentOf = (key: string) => {
    if (Object.hasOwn(binaryData, key)) return Buffer.from(binaryData[key]!, 'base64')
    return Object.hasOwn(data, key) ? Buffer.from(data[key]!, kind === 'secret' ? 'base64' : 'utf8') : undefined
  }
  const all = (): KeyToPath[] => Object.keys({ ...data, ...binaryData }).map((key) => ({ key, path: key }))
  return (items ?? all()).flatMap(({ key, path, mode }) => {
    const content = contentOf(key)
    if (content) return [{ path, content, mode: mode ?? defaultMode }]
    if (optional) return []
    throw new VolumeContentError(`references non-existent ${kind} key: ${key} (${namespace}/${name})`)
  })
}

export function downwardFiles(
  pod: Pod,
  items: readonly DownwardAPIVolumeFile[],
  defaultMode: number,
  context: FieldContext,
): VolumeFile[] {
  return items.map(({ path, mode, fieldRef, resourceFieldRef }) => {
    const text = fieldRef
      ? fieldValue(pod, fieldRef.fieldPath, context)
      : resourceFieldRef
        ? resourceValue(pod, { name: '' } as Container, resourceFieldRef, context)
        : ''
    return { path, content: Buffer.from(text), mode: mode ?? defaultMode }
  })
}
