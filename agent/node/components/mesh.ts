import { Mesh, type MeshSources } from '../../cluster/mesh.ts'
import type { Started } from '../../framework/feature.ts'
import { refusedAddress } from '../../framework/refused-address.ts'
import { linkFigures } from '../metrics/mesh-figures.ts'
import { linkWarnings, namedLinks } from '../status/link-status.ts'

interface Needs extends MeshSources {
  /** The node can go on no further: why, and what to do. */
  ended(reason: string): void
}

const withoutLog =
  'this node has no copy of the log, and has no vote until a leader elected by the other voters has brought it up to date. ' +
  'Start the other servers. If they are lost permanently, run skein recover on a server that still has its data'

/** The way to the others; nobody is linked before the store is there. */
export async function start(node: Needs): Promise<Started<{ mesh: Mesh }>> {
  const failed = ({ message }: Error) => node.ended(`${message}; start it again when that is mended`)
  const mesh = await Mesh.open(node, failed).catch((error) => {
    throw refusedAddress(error, '--mesh-listen')
  })
  const { links, consensus } = mesh
  return {
    gives: { mesh },
    stop: () => mesh.stop(),
    status: () => {
      const named = namedLinks(links.status(), (key) => mesh.nameOf(key))
      const clusterTime = new Date(consensus.clock.nowMs()).toISOString()
      const remarks = [...linkWarnings(named), ...(consensus.waitsForQuorum ? [withoutLog] : [])]
      return { clusterTime, links: named, remarks }
    },
    figures: () => linkFigures(links.status(), (key) => mesh.nameOf(key)),
  }
}
