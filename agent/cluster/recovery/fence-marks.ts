import { resourcePrefix } from '../../../api/resource/cache/key.ts'
import { nodes } from '../../../api/schema/generated/resources.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import type { Revision } from '../../../mesh/store/store.ts'
import { fenceAnnotation } from '../../control/object/fencing.ts'

interface Entry {
  key: string
  value: Uint8Array
}

/** Options of `importImage`. */
interface Rewrite {
  drops(key: string, value: Uint8Array): boolean
  adds(revision: Revision): Entry[]
}

/**
 * Also removes the fence marks from the Nodes of a restored state. A server may have lifted its fence since, and the mark would evict
 * its healthy pods. The site marks a server again if it is still fenced.
 */
export function withoutFenceMarks({ drops, adds }: Rewrite): Rewrite {
  const [prefix, unmarked] = [resourcePrefix(nodes), [] as Entry[]]
  return {
    drops(key, value) {
      if (!key.startsWith(prefix) || !Buffer.from(value).includes(fenceAnnotation)) return drops(key, value)
      const node: Node = JSON.parse(Buffer.from(value).toString())
      delete node.metadata?.annotations?.[fenceAnnotation]
      unmarked.push({ key, value: Buffer.from(JSON.stringify(node)) })
      return true
    },
    adds: (revision) => [...adds(revision), ...unmarked],
  }
}
