import { expect, test } from 'bun:test'
import { closeMemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { until } from '../../../../../test/lab/until.ts'
import { parseAddress } from '../destination/address.ts'
import { byDefaultAnnotation, type LocalVolume, lastBackupAnnotation } from '../shared/volume.ts'
import { watchDefaultSelection } from './default-selection.ts'
import { announceStores } from './store/announcement.ts'

test('in an unprotected namespace, only a volume that was backed up under protection stays selected', async () => {
  const api = await openMemoryApi()
  const selection = watchDefaultSelection(api.client, systemClock, silentLogger, () => {})
  const isSelected = (annotations: Record<string, string>) => {
    const volume = { namespace: 'shop', replicated: {}, object: { metadata: { annotations } } }
    return selection.of(volume as LocalVolume).isOnByDefault === true
  }
  await api.client.resource(nodes).create({ metadata: { name: 's1' } })
  expect(isSelected({ [byDefaultAnnotation]: 'true' })).toBe(false)
  await announceStores(api.client, 's1', [parseAddress('/usb')])
  await until('the volume is selected', async () => isSelected({ [byDefaultAnnotation]: 'true' }))
  expect(isSelected({ [lastBackupAnnotation]: '2030-01-01T00:00:00Z' })).toBe(false)
  selection.stop()
  await closeMemoryApi(api)
})
