/** Runs on an edge node. */

import { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import { Semaphore } from '../../../../../../mesh/concurrency/semaphore.ts'
import type { Tunnels } from '../../../../../../mesh/tunnel/tunnels.ts'
import type { DiskContext } from '../disk/context.ts'
import { LocalDisk } from '../disk/disk.ts'
import { openWorkspace } from '../disk/workspace.ts'
import { Jobs } from '../job/jobs.ts'
import { backupsPerNode } from '../job/turns.ts'
import type { ReportProgress } from '../model/backup.ts'
import type { RepositoryFiles } from '../restic/files.ts'
import { Restic, ResticError } from '../restic/restic.ts'
import { withRetries } from '../store/stores.ts'
import { askSession, type EdgeRequest, type EdgeUpdate, type SessionRequest } from './peer-rpc.ts'

/** On a metered line, a report every second would cost more than a small backup. */
const reportEveryMs = 5000

/** Does what full peers order, one job of a namespace at a time. */
export class EdgeJobs {
  readonly jobs = new Jobs(0, backupsPerNode)
  readonly #installing = new Semaphore(1)
  /** Concurrent backups share the rate of the last request. */
  #rate: number | undefined
  readonly #limit = new RateLimit(() => this.#rate)

  private constructor(
    private readonly context: DiskContext,
    private readonly tunnels: Tunnels,
    private readonly program: () => Promise<string>,
  ) {}

  static async open(context: DiskContext, tunnels: Tunnels): Promise<EdgeJobs> {
    return new EdgeJobs(context, tunnels, await openWorkspace(context))
  }

  async *run(request: EdgeRequest, gone: AbortSignal, peer: string): AsyncGenerator<EdgeUpdate> {
    const { namespace, claimName } = 'capture' in request ? request.capture : request.install
    const offsetMs = request.nowMs - performance.now()
    const clock = { nowMs: () => Math.ceil(offsetMs + performance.now()) }
    let last: EdgeUpdate = {}
    const claim = `${namespace}/${claimName}`
    const job = this.jobs.run('', claim, async (progress) => {
      last = await this.#work(request, peer, progress, {
        clock,
        signal: AbortSignal.any([gone, this.context.signal]),
      }).then(
        (result) => ({ result }),
        (error) => ({
          error: { message: error.message, cause: error instanceof ResticError ? error.cause : undefined },
        }),
      )
      return []
    })
    yield* this.jobs.follow('', job, claim, reportEveryMs)
    yield last
  }

  async #work(
    request: EdgeRequest,
    peer: string,
    progress: ReportProgress,
    { clock, signal }: Pick<DiskContext, 'clock' | 'signal'>,
  ): Promise<EdgeUpdate['result']> {
    const { session, password } = request
    const restic = new Restic({ ...this.context, signal, program: this.program, password: () => password })
    const disk = new LocalDisk({ ...this.context, clock, signal, restic })
    if ('capture' in request) this.#rate = request.rate
    const ask = (what: SessionRequest, content?: Uint8Array) =>
      askSession(this.tunnels, { peer, session }, what, content && this.#limit.paced(content))
    const json = async (what: SessionRequest, content?: Uint8Array) =>
      JSON.parse((await ask(what, content)).toString()) ?? undefined
    const files: RepositoryFiles = withRetries({
      list: (name) => json({ action: 'list', name }),
      sizeOf: (name) => json({ action: 'size', name }),
      read: (name, range) => ask({ action: 'read', name, range }),
      write: (name, content) => json({ action: 'write', name }, content),
      remove: (name) => json({ action: 'remove', name }),
    })
    const transfer = { files, progress, signal }
    if ('capture' in request) return disk.capture(request.capture, transfer)
    return this.#installing.run(() =>
      disk.install(request.install, transfer, (name) => json({ action: 'approve', name })),
    )
  }
}
