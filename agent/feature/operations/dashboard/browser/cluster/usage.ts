import { useMemo } from 'preact/hooks'
import { type Amounts, sumOf } from '../../model/workload.ts'
import { type Selection, useCollection } from './collection.ts'
import { type Kind, kindAt } from './kinds.ts'

type Measured = { usage?: Record<string, string> }

/** The resource usage of pods or nodes, by row key. Empty if the user may not read it. */
export function useUsage({ resource, isNamespaced }: Kind, selection: Selection | undefined): Map<string, Amounts> {
  const metrics = kindAt('metrics.k8s.io/v1beta1', resource, '', { isNamespaced, verbs: ['list'] })
  const { rows } = useCollection(metrics, selection)
  return useMemo(() => {
    const used = new Map<string, Amounts>()
    for (const { key, object } of rows) {
      used.set(key, sumOf(((object.containers ?? [object]) as Measured[]).map(({ usage }) => usage)))
    }
    return used
  }, [rows])
}
