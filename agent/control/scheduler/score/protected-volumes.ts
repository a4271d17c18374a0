import { mayBecomeFolder } from '../../object/volume-match.ts'
import { foldersOn } from '../filter/replicated-volume.ts'
import { waitingClaims } from '../filter/volume.ts'
import { maxScore, type Score } from './score.ts'

/** Prefers the nodes on which the pod's new volumes can be replicated. The weight outweighs all other scores together. */
export const protectedVolumes: Score = {
  name: 'ProtectedVolumes',
  weight: 100,
  scores(pod, nodes, snapshot) {
    const waiting = waitingClaims(pod, snapshot)
    if (!waiting.some(mayBecomeFolder)) return undefined
    return nodes.map(({ node }) => (foldersOn(waiting, node, snapshot.storage).size > 0 ? 0 : maxScore))
  },
}
