import { useMemo } from 'preact/hooks'
import type { ApiObject } from '../../../../../../api/object/object.ts'
import { holds, podStatusOn, type Rollout, rolloutOf, workloadKey, workloadKeyOfPod } from '../../model/workload.ts'
import { type Collection, type Row, useCollection } from './collection.ts'
import { type Kind, nodes, pods, workloadKinds } from './kinds.ts'

export interface Workload {
  key: string
  kind: Kind
  object: ApiObject
  rollout: Rollout
  pods: Row[]
}

/** Marks the rows of pods whose node is down, if the user may list nodes. Tables of other kinds stay as they are. */
export function useNodeHealth(kind: Kind, list: Collection): Collection {
  const { rows } = useCollection(nodes, kind.id === pods.id ? {} : undefined)
  const names = rows.filter(({ object }) => !holds(object, 'Ready')).map(({ object }) => object.metadata.name)
  return useMemo(() => {
    const down = new Set(names)
    const marked = (row: Row): Row => ({ ...row, cells: { ...row.cells, Status: podStatusOn(down, row.cells) } })
    return down.size === 0 ? list : { ...list, rows: list.rows.map(marked) }
  }, [list, names.join()])
}

/** The workloads of a namespace, each with the rows of its pods. */
export function useWorkloads(namespace: string) {
  const lists = workloadKinds.map((kind) => useCollection(kind, { namespace }))
  const podList = useNodeHealth(pods, useCollection(pods, { namespace, asTable: true }))
  const workloads = useMemo(() => {
    const owned = Map.groupBy(podList.rows, ({ object }) => workloadKeyOfPod(object.metadata))
    return workloadKinds.flatMap((kind, index) =>
      lists[index]!.rows.map(({ object }): Workload => {
        const key = workloadKey(kind.kind, object.metadata.namespace, object.metadata.name)
        return { key, kind, object, rollout: rolloutOf(object), pods: owned.get(key) ?? [] }
      }),
    )
  }, [...lists, podList])
  const error = [podList, ...lists].find((list) => list.error)?.error
  return { workloads, podList, error, isLoading: lists.some(({ isLoading }) => isLoading) }
}

export const restartsOf = ({ cells }: Row): number => Number.parseInt(cells.Restarts ?? '0', 10)
