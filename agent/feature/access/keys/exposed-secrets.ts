import { objectKey } from '../../../../api/resource/cache/key.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Store } from '../../../../mesh/store/store.ts'
import type { Needs } from './needs.ts'

/** The Secrets in which no value was replaced since the old keys were retired. Token Secrets are refilled. */
export async function exposedSecrets({ localApi, cluster }: Needs, completedMs: number | undefined): Promise<string[]> {
  const names: string[] = []
  for (const secret of [...localApi.registry.view().list(secrets)] as unknown as Secret[]) {
    if (secret.type === 'kubernetes.io/service-account-token') continue
    if (completedMs !== undefined && (await isReplaced(cluster.apiStore, secret, completedMs))) continue
    names.push(`${secret.metadata!.namespace}/${secret.metadata!.name}`)
  }
  return names.sort()
}

async function isReplaced(store: Store, { metadata = {}, data = {} }: Secret, completedMs: number): Promise<boolean> {
  const { namespace = '', name = '', managedFields = [], creationTimestamp } = metadata
  const writes = managedFields.filter(({ fieldsV1 }) =>
    ['f:data', 'f:stringData'].some((key) => key in Object(fieldsV1)),
  )
  const times = writes.length > 0 ? writes.map(({ time }) => time) : [creationTimestamp]
  const isLater = (time = '') => Date.parse(time) > completedMs
  if (!times.some(isLater)) return false
  // A manager's time also advances when it changes only a label, as a Helm upgrade does. So the values are compared.
  const history = await store.history(objectKey(secrets, namespace, name)).catch(() => undefined)
  // The blocks may be on a node that is unreachable.
  if (history === undefined) return false
  const exposed = history.find(({ timeMs, value }) => timeMs <= completedMs && value !== null)?.value
  if (!exposed) return times.every(isLater)
  const before = Object.entries((JSON.parse(Buffer.from(exposed).toString()) as Secret).data ?? {})
  return before.length === 0 || before.some(([key, value]) => data[key] !== value)
}
