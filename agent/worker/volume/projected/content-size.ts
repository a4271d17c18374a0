import type { Client } from '../../../../api/client/client.ts'
import { configmaps, secrets } from '../../../../api/schema/generated/resources.ts'
import type {
  ConfigMap,
  DownwardAPIVolumeFile,
  KeyToPath,
  Pod,
  Secret,
  VolumeProjection,
} from '../../../../api/schema/generated/types/core-v1.ts'
import { type FieldContext, fieldValue } from '../../model/downward-api.ts'
import { mebibyte, SizeBudget } from '../../model/size-budget.ts'
import { localObject } from '../driver/local-object.ts'

/** All ConfigMap, Secret, downward API and projected volumes of one pod. */
const maxContentBytes = 64 * mebibyte
/** What a file or a directory counts for besides its content. */
const entryBytes = 1024
/** What a token, a certificate or a trust bundle counts for: its size is known only after it was requested. */
const credentialBytes = 256 * 1024

type Kind = 'configmap' | 'secret'

/** The ConfigMaps and Secrets of one update of a pod's volumes. Each is read once, however often the pod names it. */
export class VolumeSources {
  readonly #objects = new Map<string, Promise<ConfigMap | Secret | undefined>>()

  constructor(
    private readonly client: Client,
    private readonly namespace: string,
  ) {}

  read(kind: Kind, name: string): Promise<ConfigMap | Secret | undefined> {
    const key = `${kind}/${name}`
    const object =
      this.#objects.get(key) ??
      (kind === 'secret'
        ? localObject(this.client, secrets, name, this.namespace)
        : localObject(this.client, configmaps, name, this.namespace))
    this.#objects.set(key, object)
    return object
  }
}

/** Throws when the files of a pod's volumes would be too large together. Builds none of them. */
export async function checkContentSize(pod: Pod, sources: VolumeSources, fields: FieldContext): Promise<void> {
  const subject = "the files of the pod's ConfigMap, Secret, downward API and projected volumes"
  const budget = new SizeBudget(maxContentBytes, subject, 'mount fewer or smaller keys')
  const takeFile = (path: string, bytes: number) => budget.take(bytes + entryBytes * path.split('/').length)
  const takeData = async (kind: Kind, name = '', items?: KeyToPath[]) => {
    // The volume itself reports an object that cannot be read.
    const object = await sources.read(kind, name).catch(() => undefined)
    const { data = {}, binaryData = {} } = (object ?? {}) as Record<string, Record<string, string> | undefined>
    const all = () => [...Object.keys(data), ...Object.keys(binaryData)].map((key) => ({ key, path: key }))
    for (const { key, path } of items ?? all()) {
      const isText = kind === 'configmap' && Object.hasOwn(data, key)
      const text = Object.hasOwn(data, key) ? data[key]! : Object.hasOwn(binaryData, key) ? binaryData[key]! : ''
      takeFile(path, Buffer.byteLength(text, isText ? 'utf8' : 'base64'))
    }
  }
  const takeFields = (items: DownwardAPIVolumeFile[] = []) => {
    for (const { path, fieldRef } of items) {
      const isLarge = /^metadata\.(labels|annotations)(\['.*'\])?$/.test(fieldRef?.fieldPath ?? '')
      takeFile(path, isLarge ? Buffer.byteLength(fieldValue(pod, fieldRef!.fieldPath, fields)) : 0)
    }
  }
  for (const volume of pod.spec!.volumes ?? []) {
    const own: VolumeProjection = {
      configMap: volume.configMap,
      downwardAPI: volume.downwardAPI,
      secret: volume.secret && { name: volume.secret.secretName, items: volume.secret.items },
    }
    for (const source of volume.projected?.sources ?? [own]) {
      const { configMap, secret, downwardAPI } = source
      if (configMap) await takeData('configmap', configMap.name, configMap.items)
      else if (secret) await takeData('secret', secret.name, secret.items)
      else if (downwardAPI) takeFields(downwardAPI.items)
      else if (source.serviceAccountToken ?? source.clusterTrustBundle ?? source.podCertificate)
        budget.take(credentialBytes)
    }
  }
}
