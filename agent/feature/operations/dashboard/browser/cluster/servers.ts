import { useMemo } from 'preact/hooks'
import { type ListedMember, type Server, serversOf } from '../../model/server.ts'
import { useAdmin } from './admin.ts'
import { useCollection } from './collection.ts'
import { nodes } from './kinds.ts'
import { useMesh } from './mesh.ts'

export function useServers(): { servers: Server[]; isLoading: boolean; error?: Error } {
  const { rows, isLoading, error } = useCollection(nodes, {})
  const { view } = useMesh()
  // The call is local, so it can be repeated whenever a Node changes.
  const members = useAdmin<ListedMember[]>('node-list', {}, { version: rows })
  const servers = useMemo(() => {
    const objects = rows.map(({ object }) => object)
    return isLoading ? [] : serversOf(objects, view?.nodes ?? [], members.value ?? [])
  }, [rows, view, members.value])
  return { servers, isLoading, error: error ?? members.error }
}
