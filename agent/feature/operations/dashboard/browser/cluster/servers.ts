import { edgeLabel } from '../../../../../../api/object/edge-node.ts'
import type { ApiObject } from '../../../../../../api/object/object.ts'
import { siteOf, verdictOf } from '../../../../../../api/object/site.ts'
import type { MeshNode } from '../../model/protocol.ts'
import { byName } from '../../model/site.ts'
import { holds } from '../../model/workload.ts'
import type { texts } from '../text/texts.ts'
import { useCollection } from './collection.ts'
import { nodes } from './kinds.ts'
import { useMesh } from './mesh.ts'

/** What the Node object and the mesh say about one machine. */
export interface Server {
  /** Its name. */
  key: string
  /** Empty until its site is known. */
  site: string
  state: keyof typeof texts.mesh.states
  role?: MeshNode['role'] | 'edge'
  version?: string
  node?: ApiObject
}

function stateOf(node: ApiObject | undefined, member: MeshNode | undefined): Server['state'] {
  // The mesh knows long before the Node object says so.
  if (member?.answers === false) return verdictOf(node) ?? 'silent'
  if (!node || !holds(node, 'Ready')) return verdictOf(node) ?? 'notReady'
  return node.spec?.unschedulable ? 'cordoned' : 'ready'
}

/** Sorted by name. Includes members that have no Node object, from the mesh and from `otherNames`. */
export function useServers(otherNames: string[] = []): { servers: Server[]; isLoading: boolean; error?: Error } {
  const { rows, isLoading, error } = useCollection(nodes, {})
  const members = new Map(useMesh().view?.nodes.map((member) => [member.name, member]))
  const objects = new Map(rows.map(({ object }) => [object.metadata.name!, object]))
  const names = isLoading ? [] : [...new Set([...objects.keys(), ...members.keys(), ...otherNames])]
  const servers = names.sort(byName).map((key): Server => {
    const [node, member] = [objects.get(key), members.get(key)]
    const role = node?.metadata.labels?.[edgeLabel] ? 'edge' : member?.role
    return { key, node, role, site: siteOf(node) ?? '', state: stateOf(node, member), version: member?.version }
  })
  return { servers, isLoading, error }
}
