import { type AdminHandler, handle } from '../../../framework/admin-rpc.ts'
import type { RootHistory } from './api/root-history.ts'
import { diffCall, exportCall, followCall, logCall, reverseCall, showCall, whyCall } from './api/rpc.ts'
import type { HistorySources } from './model/query-context.ts'

/** Most nodes are never queried, so the code is loaded with the first request. */
async function historyOf(sources: HistorySources): Promise<RootHistory> {
  return new (await import('./api/root-history.ts')).RootHistory(sources)
}

/** Serves the commands that read the history, from this node's own copy. */
export function historyAdmin(sources: HistorySources): AdminHandler[] {
  async function* stream<Item>(open: (history: RootHistory) => AsyncIterable<Item>): AsyncGenerator<Item> {
    yield* open(await historyOf(sources))
  }
  return [
    handle(logCall, async (request) => (await historyOf(sources)).log(request)),
    handle(whyCall, async (request) => (await historyOf(sources)).why(request)),
    handle(followCall, (request, signal) => stream((history) => history.follow(request, signal))),
    handle(showCall, (request) => stream((history) => history.show(request))),
    handle(diffCall, (request) => stream((history) => history.diff(request))),
    handle(exportCall, (request) => stream((history) => history.exported(request))),
  ]
}

/** Serves `skein undo` and `skein restore`. Register it only after the API server has started, which sets up admission. */
export function reversalAdmin(sources: HistorySources): AdminHandler[] {
  return [handle(reverseCall, async ({ spec, dryRun }) => (await historyOf(sources)).reverse(spec, dryRun))]
}
