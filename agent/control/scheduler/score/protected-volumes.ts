import { arePartners, modeOfClass, volumeSupportOf } from '../../object/replicated-volume.ts'
import { classOf, isProtectedByDefault } from '../../object/volume-match.ts'
import { newImages } from '../filter/replicated-volume.ts'
import { waitingClaims } from '../filter/volume.ts'
import { maxScore, type Score } from './score.ts'

/** Prefers the sites in which the pod's new default volumes get a mirror. The weight outweighs all other scores together. */
export const protectedVolumes: Score = {
  name: 'ProtectedVolumes',
  weight: 100,
  scores(pod, nodes, snapshot) {
    if (!waitingClaims(pod, snapshot).some(isProtectedByDefault)) return undefined
    return nodes.map(({ node }) => (snapshot.nodes.some((other) => arePartners(node, other.node)) ? maxScore : 0))
  },
}

/** Prefers the nodes on which the pod's new volumes can be filled furthest. More free space than their size does not count. */
export const volumeSpace: Score = {
  name: 'VolumeSpace',
  weight: 2,
  scores(pod, nodes, snapshot) {
    const { storage } = snapshot
    const waiting = waitingClaims(pod, snapshot).filter((claim) => modeOfClass(storage.storageClass(classOf(claim))))
    if (waiting.length === 0) return undefined
    const shares = nodes.map(({ node }) => {
      const sizeBytes = newImages(waiting, node, storage).reduce((sum, image) => sum + image.sizeBytes, 0)
      return sizeBytes > 0 ? Math.min(1, volumeSupportOf(node).freeBytes / sizeBytes) : 1
    })
    const best = Math.max(...shares) || 1
    return shares.map((share) => Math.round((maxScore * share) / best))
  },
}
