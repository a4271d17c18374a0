import { join } from 'node:path'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { serveAccessLog } from './haproxy/access-log.ts'
import { servePasswords } from './haproxy/password-server.ts'
import { accessLogPath, logSocket, passwordSocket, proxyDirectory } from './haproxy/paths.ts'
import type { Plan } from './plan/plan.ts'

/** The sockets at which the agent serves HAProxy. Each is opened when a configuration first needs it. */
export class AgentSockets {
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
    if (plan.passwords.size > 0) this.#passwords ??= servePasswords(path(passwordSocket), () => this.#passwordFiles)
    if (hasAccessLog)
      this.#accessLog ??= serveAccessLog(path(logSocket), accessLogPath(this.directory.network), this.log)
  }

  async stop(): Promise<void> {
    await Promise.all([this.#passwords?.stop(), this.#accessLog?.stop()])
  }
}
