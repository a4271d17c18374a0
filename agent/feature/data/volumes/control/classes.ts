/** The built-in StorageClasses, and the choice of a mode for a class that prefers a mirror. Pure. */
import {
  preferMirrorAnnotation,
  protectedClassName,
  type ReplicatedVolume,
  type VolumeMode,
  volumeDriver,
} from '../../../../../api/object/volume-kind.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { prefersMirror, readClass } from './parameters.ts'

const common = {
  provisioner: volumeDriver,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'WaitForFirstConsumer',
  allowVolumeExpansion: true,
}

export const builtInClasses: StorageClass[] = [
  ...['copied', 'mirrored'].map((mode) => ({ metadata: { name: mode }, parameters: { mode }, ...common })),
  {
    metadata: { name: protectedClassName, annotations: { [preferMirrorAnnotation]: 'true' } },
    parameters: { mode: 'copied', every: '10s', failover: 'auto' },
    ...common,
  },
]

/** A class with a fixed mode is returned unchanged. */
export function withMode(storageClass: StorageClass, mode: VolumeMode): StorageClass {
  return prefersMirror(storageClass)
    ? { ...storageClass, parameters: { ...storageClass.parameters, mode } }
    : storageClass
}

/** The volume becomes a mirror as soon as its servers allow that, so their present support does not matter. */
export function withMirrorPreference(volume: ReplicatedVolume): ReplicatedVolume {
  return volume.spec.mode === 'copied' ? { ...volume, spec: { ...volume.spec, prefersMirror: true } } : volume
}

/**
 * Decides how a `copied` volume fails over automatically if its spec does not say so yet, because release 0.6.0 created it or a
 * person edited its policy. Unless its class allows a loss, it needs a mirror. Undefined if there is nothing to decide.
 */
export function withFailoverKind(volume: ReplicatedVolume, storageClass: StorageClass): ReplicatedVolume | undefined {
  const { spec } = volume
  const { policy } = spec
  const isDecided = spec.prefersMirror !== undefined || policy.allowsLoss !== undefined
  if (spec.mode !== 'copied' || policy.failover !== 'auto' || isDecided) return undefined
  if (!readClass(storageClass).policy.allowsLoss) return withMirrorPreference(volume)
  return { ...volume, spec: { ...spec, policy: { ...policy, allowsLoss: true } } }
}
