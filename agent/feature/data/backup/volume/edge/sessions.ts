import { Semaphore } from '../../../../../../mesh/concurrency/semaphore.ts'
import { anyRole } from '../../../../../../mesh/link/links.ts'
import { send, TunnelReader } from '../../../../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnels } from '../../../../../../mesh/tunnel/tunnels.ts'
import { collect, type RepositoryFiles } from '../restic/files.ts'
import { chunksOf } from '../store/peer-rpc.ts'
import { type SessionRequest, sessionPurpose } from './peer-rpc.ts'

/** What one edge node may do while one job runs. */
export interface Grant {
  /** The key of the edge node. */
  peer: string
  files: RepositoryFiles
  /** Only a restore has it, and a restore cannot write. */
  approve?(path: string): Promise<void>
}

/** restic's two connections and its lock. Each request holds a file in memory, and further requests wait. */
const parallelRequests = 3

/** An edge node names no destination and no repository. It can only use what this node has granted to it. */
export class Sessions {
  readonly #grants = new Map<string, Grant & { turn: Semaphore }>()

  constructor(tunnels: Tunnels) {
    tunnels.accept(
      sessionPurpose,
      (tunnel, { metadata: { session = '', request = '' } = {} }, peer) => {
        const grant = this.#grants.get(session)
        if (grant?.peer !== peer) throw new Error('no backup or restore of this node is running')
        const [parsed, reader] = [JSON.parse(request), new TunnelReader(tunnel)]
        const serve = async () => {
          const content = await collect(chunksOf(reader))
          if (!this.#grants.has(session)) throw new Error('the backup or restore has ended')
          const response = await respond(grant, parsed, content)
          await send(tunnel, response instanceof Uint8Array ? response : Buffer.from(JSON.stringify(response ?? null)))
          tunnel.end(null)
        }
        grant.turn.run(serve).catch((error) => tunnel.destroy(error))
      },
      anyRole,
    )
  }

  async during<T>(grant: Grant, work: (session: string) => Promise<T>): Promise<T> {
    const session = crypto.randomUUID()
    this.#grants.set(session, { ...grant, turn: new Semaphore(parallelRequests) })
    try {
      return await work(session)
    } finally {
      this.#grants.delete(session)
    }
  }
}

function respond(
  { files, approve }: Grant,
  { action, name, range }: SessionRequest,
  content: Buffer,
): Promise<unknown> {
  if (action === 'list') return files.list(name)
  if (action === 'size') return files.sizeOf(name)
  if (action === 'read') return files.read(name, range && checked(range))
  if (action === 'write' && !approve) return files.write(name, content)
  if (action === 'remove' && !approve) return files.remove(name)
  if (action === 'approve' && approve) return approve(name)
  throw new Error('this job does not allow that request')
}

function checked({ start, end }: NonNullable<SessionRequest['range']>): NonNullable<SessionRequest['range']> {
  if (![start, end].every(Number.isSafeInteger) || start < 0 || end <= start) throw new Error('invalid range')
  return { start, end }
}
