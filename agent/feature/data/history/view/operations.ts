import { useMemo, useState } from 'preact/hooks'
import {
  fieldIs,
  followLines,
  type Live,
  pause,
  type Query,
  type RequestError,
  requestApi,
  useShared,
  withQuery,
} from '../../../operations/dashboard/browser/view-api.ts'
import { historyApiVersion, historyPath, type Operation } from '../shared/kinds.ts'

/** `object` as `deployments.apps/web`. */
export interface HistoryScope {
  namespace?: string
  object?: string
}

interface Timeline {
  /** Newest first. */
  operations: Operation['spec'][]
  hasOlder?: boolean
  isLoading?: boolean
  error?: RequestError
}

interface OperationList {
  items: Operation[]
  metadata: { resourceVersion: string; continue?: string }
}

const pageSize = 50

/** Keeps the newest `count` current. */
async function followTimeline(fieldSelector: string, count: number, live: Live<Timeline>, signal: AbortSignal) {
  const pathWith = (query: Query) => withQuery(`${historyPath}/operations`, { fieldSelector, ...query })
  const list = (query: Query) => requestApi<OperationList>(pathWith({ limit: count, ...query }), { signal })
  let page = await list({})
  const { resourceVersion } = page.metadata
  const listed = [...page.items]
  // A request scans up to 10,000 operations. If few of them match, the user decides whether to search further.
  for (let left = count / pageSize; left > 0 && listed.length < count && page.metadata.continue; left--) {
    page = await list({ continue: page.metadata.continue })
    listed.push(...page.items)
  }
  const show = (all: Timeline['operations'], hasOlder?: boolean) =>
    live.set({ operations: all.slice(0, count), hasOlder: hasOlder || all.length > count })
  show(
    listed.map(({ spec }) => spec),
    Boolean(page.metadata.continue),
  )
  await followLines({ kind: 'read', path: pathWith({ watch: true, resourceVersion }) }, signal, (line) => {
    const { type, object } = JSON.parse(line) as { type: string; object: Operation }
    const { operations, hasOlder } = live.value
    if (type === 'ADDED')
      show([object.spec, ...operations.filter(({ revision }) => revision !== object.spec.revision)], hasOlder)
  })
}

export function useTimeline(scope: HistoryScope, withLoops: boolean) {
  const [count, setCount] = useState(pageSize)
  // Some objects, such as Nodes, have only changes by Skein.
  const authors = withLoops || scope.object ? 'all' : 'users'
  const selector = Object.entries({ ...scope, authors, loops: withLoops ? 'each' : 'folded' })
    .flatMap(([name, value]) => (value ? fieldIs(`spec.${name}`, value) : []))
    .join(',')
  // While more are fetched, those that were there stay.
  const shown = useMemo((): Timeline => ({ operations: [], isLoading: true }), [selector])
  const timeline = useShared(`history ${count} ${selector}`, shown, async (live, signal) => {
    for (; !signal.aborted; await pause(2000)) {
      await followTimeline(selector, count, live, signal).catch((error: RequestError) => {
        if (error.code !== 0) live.set({ operations: [], error })
      })
    }
  })
  shown.operations = timeline.operations
  return { ...timeline, showOlder: () => setCount(count + pageSize) }
}

export async function requestHistory<Status>(kind: 'Explanation' | 'Reversal', spec: object, dryRun?: 'All') {
  const path = withQuery(`${historyPath}/${kind.toLowerCase()}s`, { dryRun })
  return (await requestApi<{ status: Status }>(path, { body: { apiVersion: historyApiVersion, kind, spec } })).status
}
