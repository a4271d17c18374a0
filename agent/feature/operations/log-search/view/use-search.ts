import { useEffect, useState } from 'preact/hooks'
import { callAdmin } from '../../dashboard/browser/view-api.ts'
import type { LogBatch, LogLine, Notice } from '../shared/results.ts'

/** The lines on the page. While it follows, the oldest leave. */
export const pageLines = 500

export interface SearchRequest {
  namespace: string
  workload?: string
  text?: string
  sinceUs?: number
  untilUs?: number
  follow?: boolean
}

interface SearchState extends LogBatch {
  lines: (LogLine & { id: number })[]
  isLoading: boolean
  error?: Error
}

const loading: SearchState = { lines: [], notices: [], isLoading: true }
let lastId = 0

/** A node's new notice replaces its earlier one, and `reconnected` only clears it. */
function mergedNotices(earlier: Notice[], added: Notice[]): Notice[] {
  const all = [...earlier, ...added]
  const latest = all.filter(({ node }, index) => !all.slice(index + 1).some((later) => later.node === node))
  return latest.filter(({ reason }) => reason !== 'reconnected')
}

function withBatch(state: SearchState, batch: LogBatch): SearchState {
  const all = [...state.lines, ...batch.lines.slice(-pageLines - 1).map((line) => ({ ...line, id: ++lastId }))]
  const notices = state.isLoading ? batch.notices : mergedNotices(state.notices, batch.notices)
  return {
    lines: all.slice(-pageLines),
    notices: notices.filter(({ reason }) => reason !== 'no-logs' || all.length === 0),
    earlierUntilUs: all.at(-pageLines - 1)?.timeUs ?? batch.earlierUntilUs ?? state.earlierUntilUs,
    isLoading: false,
  }
}

/** Searches whenever the request is another object. A search asks all nodes, so no timer repeats it. */
export function useSearch(request: SearchRequest): SearchState {
  const [state, setState] = useState(loading)
  useEffect(() => {
    const ending = new AbortController()
    const { signal } = ending
    const onItem = (batch: LogBatch) => signal.aborted || setState((earlier) => withBatch(earlier, batch))
    setState(loading)
    callAdmin('log-search', { ...request, tail: pageLines }, { signal, onItem, namespace: request.namespace }).catch(
      (error) => signal.aborted || setState((earlier) => ({ ...earlier, isLoading: false, error })),
    )
    return () => ending.abort()
  }, [request])
  return state
}
