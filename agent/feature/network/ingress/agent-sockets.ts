import { join } from 'node:path'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { serveAccessLog } from './haproxy/access-log.ts'
import { servePasswords } from './haproxy/password-server.ts'
import { accessLogPath, countsSocket, logSocket, passwordSocket, proxyDirectory } from './haproxy/paths.ts'
import { ReportServer } from './metrics/report-server.ts'
import { RouteMetrics } from './metrics/route-metrics.ts'
import type { Plan } from './plan/plan.ts'

/** The sockets at which the agent serves HAProxy. Each is opened when a configuration first needs it. */
export class AgentSockets {
  readonly metrics = new RouteMetrics()
  #reports: ReportServer | undefined
  #passwords: { stop(): Promise<void> } | undefined
  #accessLog: { stop(): Promise<void> } | undefined
  #passwordFiles: Plan['passwords'] = new Map()

  constructor(
    readonly directory: { run: string; network: string },
    readonly log: Logger,
  ) {}

  /** @param previous is served until the reload is done */
  prepare(plan: Plan, previous: Plan | undefined, hasAccessLog: boolean): void {
    const path = (name: string) => join(proxyDirectory(this.directory.run), name)
    this.#passwordFiles = new Map([...(previous?.passwords ?? []), ...plan.passwords])
    this.#reports ??= new ReportServer(path(countsSocket), (key, counts) => this.metrics.add(key, counts), this.log)
    if (plan.passwords.size > 0) this.#passwords ??= servePasswords(path(passwordSocket), () => this.#passwordFiles)
    if (hasAccessLog)
      this.#accessLog ??= serveAccessLog(path(logSocket), accessLogPath(this.directory.network), this.log)
  }

  async refreshMetrics(): Promise<void> {
    this.metrics.setOpen((await this.#reports?.collect()) ?? [])
  }

  async stop(): Promise<void> {
    this.#reports?.stop()
    await Promise.all([this.#passwords?.stop(), this.#accessLog?.stop()])
  }
}
