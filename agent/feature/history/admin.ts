import type { AdminHandler, AdminHandlers } from '../../framework/admin-rpc.ts'
import type { ComparisonSpec, ExplanationSpec, ReversalSpec } from './api/kinds.ts'
import type { ExportRequest } from './export/commits.ts'
import type { Sources } from './inquiry.ts'
import type { LogRequest } from './queries.ts'
import type { RootHistory, ShowRequest } from './root-history.ts'

/** Most nodes are never asked: what answers is loaded with the first question. */
async function historyOf(sources: Sources): Promise<RootHistory> {
  return new (await import('./root-history.ts')).RootHistory(sources)
}

/** Answers the commands that read the history, from what this node has. Their requests come from this release's commands. */
export function historyAdmin(sources: Sources): AdminHandlers {
  const lines = <Request>(
    ask: (history: RootHistory, request: Request, signal: AbortSignal) => AsyncIterable<object>,
  ): AdminHandler['respond'] =>
    async function* (request, signal) {
      for await (const value of ask(await historyOf(sources), request as Request, signal))
        yield Buffer.from(`${JSON.stringify(value)}\n`)
    }
  return {
    'history-log': async (request) => (await historyOf(sources)).log(request as LogRequest),
    'history-why': async (request) => (await historyOf(sources)).why(request as ExplanationSpec),
    'history-follow': lines<LogRequest>((history, request, signal) => history.follow(request, signal)),
    'history-show': lines<ShowRequest>((history, request) => history.show(request)),
    'history-diff': lines<ComparisonSpec>((history, request) => history.diff(request)),
    'history-export': lines<ExportRequest>((history, request) => history.exported(request)),
  }
}

/** Answers `skein undo` and `skein restore`. Not before the API's server has started, which brings admission. */
export function reversalAdmin(sources: Sources): AdminHandlers {
  return {
    async 'history-reverse'(request) {
      const { spec, dryRun } = request as { spec: ReversalSpec; dryRun: boolean }
      return (await historyOf(sources)).reverse(spec, dryRun)
    },
  }
}
