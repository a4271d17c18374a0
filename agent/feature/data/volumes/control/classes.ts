/** The built-in StorageClasses, and the choice of a mode for a class that prefers a mirror. Pure. */
import {
  preferMirrorAnnotation,
  protectedClassName,
  type ReplicatedVolume,
  type VolumeMode,
  volumeDriver,
} from '../../../../../api/object/volume-kind.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { type Nodes, shareNetwork } from '../decision/node-facts.ts'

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

export const prefersMirror = ({ metadata }: StorageClass): boolean =>
  metadata?.annotations?.[preferMirrorAnnotation] === 'true'

/** A class with a fixed mode is returned unchanged. */
export function withMode(storageClass: StorageClass, mode: VolumeMode): StorageClass {
  return prefersMirror(storageClass)
    ? { ...storageClass, parameters: { ...storageClass.parameters, mode } }
    : storageClass
}

/** Why a volume with this primary does not become a mirror automatically. A neighbour that is down counts. */
export function mirrorRefusal(primary: string, nodes: Nodes): string | undefined {
  const able = [...nodes.values()].filter(({ modes }) => modes.includes('mirrored'))
  const own = able.find(({ name }) => name === primary)
  if (!own) return `${primary} cannot use DRBD (see skein node check ${primary})`
  const near = able.filter((node) => shareNetwork(own, node))
  if (near.length < 2) return 'no second server on this network has reported DRBD support (see skein check there)'
  // Any of them may become the peer later.
  const encrypting = near.find(({ alwaysEncrypts }) => alwaysEncrypts)
  return encrypting && `${encrypting.name} runs with --encrypt always, and mirror traffic is not encrypted`
}

/** The class with the mode that a volume with this primary would have now. */
export function classOn(storageClass: StorageClass, primary: string, nodes: Nodes): StorageClass {
  return mirrorRefusal(primary, nodes) ? storageClass : withMode(storageClass, 'mirrored')
}

/** The volume is a mirror whenever its servers allow that, so their present support does not matter. */
export function withMirrorPreference(volume: ReplicatedVolume): ReplicatedVolume {
  return volume.spec.mode === 'copied' ? { ...volume, spec: { ...volume.spec, prefersMirror: true } } : volume
}
