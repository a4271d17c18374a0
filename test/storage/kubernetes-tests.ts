import { join } from 'node:path'
import type { Server } from '../lab/server.ts'
import { moduleFolder } from './programs.ts'

/** Over the names of Kubernetes' own tests. */
export const storageTests = 'CSI Mock|Driver: csi-hostpath|ClusterTrustBundle|Projected PodCertificate'

/** Others need SSH to the nodes, SELinux, Windows, features that are off, or programs that are not built here. */
export const storageLabels = [
  '!Serial && !Disruptive && !Alpha',
  'Feature: isSubsetOf {VolumeSnapshotDataSource, VolumeAttributesClass, RecoverVolumeExpansionFailure, OffByDefault}',
].join(' && ')

/** By the manifests that Kubernetes has for its own clusters. */
export async function installSnapshots(server: Server): Promise<void> {
  const folder = join(await moduleFolder('k8s.io/kubernetes'), 'cluster/addons/volumesnapshots')
  await server.kubectl(['apply', '-f', join(folder, 'crd'), '-f', join(folder, 'volume-snapshot-controller')])
}
