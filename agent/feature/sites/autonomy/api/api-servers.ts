import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { SiteHints } from '../../../../../api/server/request/server-context.ts'
import type { ApiServer } from '../../../../../api/server/server.ts'

/** What the component `api` provides for serving a branch. */
export interface ApiServers {
  main: ApiServer
  /** Read by the server of main. */
  hints: SiteHints
  /** Starts a server with main's certificate, audit log and admission, which listens nowhere yet. The caller stops it. */
  startFor(api: LocalApi): Promise<ApiServer>
}
