/** A loss has no cause that could end, so its acknowledgement removes it from the Volume. */
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import { type Watch, watchMetadata } from '../../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { keyFor, keyOf, nameOf } from '../../../../control/object/meta.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import { warningKey } from '../../../../framework/warning.ts'
import { acknowledgementsIn, acknowledgementsName } from '../../../operations/alerts/light-index.ts'
import { lossWarningId } from '../decision/loss-record.ts'
import { type VolumeView, writeState } from './volume-view.ts'

const key = keyFor(settingsNamespace, acknowledgementsName)

export const acknowledgementWatch = (view: VolumeView): Watch =>
  watchMetadata(configmaps, (map) => (keyOf(map) === key ? view.volumes.list().map(nameOf) : []))

export async function forgetAcknowledgedLosses(
  view: VolumeView,
  volume: ReplicatedVolume,
  writer: Writer,
): Promise<undefined> {
  const { lostWrites, ...rest } = volume.status
  if (!lostWrites) return
  const stored = acknowledgementsIn(view.context.informers.of(configmaps).get(key)?.data)
  const acknowledged = new Set([...stored.values()].map(warningKey))
  const left = lostWrites.filter((lost) => !acknowledged.has(warningKey(lossWarningId(volume, lost))))
  if (left.length < lostWrites.length)
    await writeState(writer, volume, left.length > 0 ? { ...rest, lostWrites: left } : rest)
}
