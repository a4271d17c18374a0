import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import type { FencingLog, GuardedPod } from '../protocol/records.ts'

export const pod: GuardedPod = { uid: 'first', name: 'shop/db-0', freezer: '', isOrdinal: true, volumes: ['data'] }

/** A site log whose records have version 100. `put` is a write by another server. */
export function logWith(records: object, voters = 'ab', fork = 0): FencingLog & { put(records: object): void } {
  const logs = new MemorySiteLogs('shop', 'a')
  const { own } = logs
  Object.assign(own.status, { voters: [...voters], fork })
  let version = 100
  const put = (values: object): void => {
    const changes = Object.entries(values).map(([key, value]) => ({
      key,
      value,
      version: own.records.get(key)?.version ?? 0,
    }))
    logs.records.apply(changes, version++)
  }
  put(records)
  return { own, client: logs.of('shop')!, put }
}
