import { useEffect, useMemo, useState } from 'preact/hooks'
import { type ListedMember, type Server, serversOf } from '../../model/server.ts'
import { useAdmin } from './admin.ts'
import { useCollection } from './collection.ts'
import { nodes } from './kinds.ts'
import { useMesh } from './mesh.ts'

const recheckMs = 10_000

export function useServers(): { servers: Server[]; isLoading: boolean; error?: Error } {
  const { rows, isLoading, error } = useCollection(nodes, {})
  const { view } = useMesh()
  const [rechecks, setRechecks] = useState(0)
  const version = useMemo(() => ({}), [rows, rechecks, view?.nodes.map(({ answers }) => answers).join()])
  const members = useAdmin<ListedMember[]>('node-list', {}, { version })
  // The evidence about a silent server can change without a change of its Node.
  const isTroubled = members.value?.some(({ status }) => status && status.state !== 'up')
  useEffect(() => {
    const timer = isTroubled
      ? setInterval(() => document.hidden || setRechecks((count) => count + 1), recheckMs)
      : undefined
    return () => clearInterval(timer)
  }, [isTroubled])
  const servers = useMemo(() => {
    const objects = rows.map(({ object }) => object)
    return isLoading ? [] : serversOf(objects, view?.nodes ?? [], members.value ?? [])
  }, [rows, view, members.value])
  return { servers, isLoading, error: error ?? members.error }
}
