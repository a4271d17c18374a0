/** The static pod that serves a shared volume on its primary. Pure. */
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { readManifest } from '../../../../worker/manifest/manifest.ts'
import { servedVolumeAnnotation } from '../../../../worker/model/static-pod.ts'
import { conversionOf } from '../decision/conversion-fence.ts'
import { sharePorts } from '../decision/sharing.ts'
import { fileServerContainer } from '../file-server/container.ts'

export const portOf = ({ spec }: ReplicatedVolume): number => sharePorts[0] + spec.share!.slot

/** A server that shuts down stops its file server itself, after its own clients. */
export function isServedBy({ spec, status }: ReplicatedVolume, node: string): boolean {
  if (!spec.share || status.primary !== node || !status.populated || status.trashedAt || status.purged) return false
  if ((conversionOf(status, spec.claim)?.stage ?? 'stopping') !== 'stopping') return false
  return !status.handover || status.handover.shutdownOf !== undefined
}

export interface ServerPlace {
  nodeName: string
  address: string
  /** Only for display: the worker mounts the volume that the annotation names. */
  dataPath: string
  /** RFC 3339. */
  now: string
}

export function serverPod(volume: ReplicatedVolume, { nodeName, address, dataPath, now }: ServerPlace): Pod {
  const name = nameOf(volume)
  // A pod must not continue with open files that have lost writes. A btrfs copy has other file handles anyway.
  const exportId = 1 + (((volume.spec.filesystem && volume.status.confirmedEpoch) || 0) % 65_535)
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `share-${name}`, namespace: 'kube-system', annotations: { [servedVolumeAnnotation]: name } },
    spec: {
      containers: [
        fileServerContainer({ volumeName: 'data', serverId: name, exportId, address, port: portOf(volume) }),
      ],
      volumes: [{ name: 'data', hostPath: { path: dataPath } }],
      hostNetwork: true,
      enableServiceLinks: false,
      priorityClassName: 'system-node-critical',
      terminationGracePeriodSeconds: 5,
    },
  }
  return readManifest(Buffer.from(JSON.stringify(pod)), { path: name, nodeName, seen: now }).pod
}
