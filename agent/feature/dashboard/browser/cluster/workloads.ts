import { useMemo } from 'preact/hooks'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { type Rollout, rolloutOf, workloadKey, workloadKeyOfPod } from '../../model/workload.ts'
import { type Row, useCollection } from './collection.ts'
import { type Kind, pods, workloadKinds } from './kinds.ts'

export interface Workload {
  key: string
  kind: Kind
  object: ApiObject
  rollout: Rollout
  pods: Row[]
}

/** The workloads of a namespace, each with the rows of its pods. */
export function useWorkloads(namespace: string) {
  const lists = workloadKinds.map((kind) => useCollection(kind, { namespace }))
  const podList = useCollection(pods, { namespace, asTable: true })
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
