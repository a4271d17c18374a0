/** A destination of another node, used through tunnels. The credentials stay on that node. */

import { within } from '../../../../../../mesh/clock/deadline.ts'
import type { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import { Semaphore } from '../../../../../../mesh/concurrency/semaphore.ts'
import { UnknownPurposeError } from '../../../../../../mesh/tunnel/refusal.ts'
import { send, TunnelReader } from '../../../../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel, Tunnels } from '../../../../../../mesh/tunnel/tunnels.ts'
import { PeerCall } from '../../../../../framework/peer-rpc.ts'
import type { ByteRange, StoredFile } from '../../destination/destination.ts'
import { type Health, splitKeyId } from '../model/backup.ts'
import { collect } from '../restic/files.ts'
import type { BackupStore } from './store.ts'

type InRepository = { store: string; repository: string }
type OfFile = InRepository & { file: string }

const requestMs = 5 * 60_000
/** For calls that wait for other nodes' uploads or for a prune. A broken link ends them sooner. */
const queuedMs = 2 * 3600_000
/** Each is held in memory. Further uploads wait, and each node sends at most two. */
const parallelUploads = 6

const repositoriesCall = new PeerCall<{ store: string; claim?: string }, string[]>(
  'volume-store-repositories',
  requestMs,
)
const prepareCall = new PeerCall<InRepository, void>('volume-store-prepare', queuedMs)
const maintainCall = new PeerCall<InRepository, void>('volume-store-maintain', queuedMs)
const healthCall = new PeerCall<InRepository, Health>('volume-store-health', requestMs)
const verifyCall = new PeerCall<InRepository, Health>('volume-store-verify', 7 * 24 * 3600_000)
const passwordsCall = new PeerCall<{ store: string; fingerprint: string }, Record<string, string>>(
  'volume-store-passwords',
  requestMs,
)
const listCall = new PeerCall<InRepository & { type: string }, StoredFile[]>('volume-store-list', requestMs)
const sizeCall = new PeerCall<OfFile, number | null | undefined>('volume-store-size', requestMs)
const readCall = new PeerCall<OfFile & { range?: ByteRange }>('volume-store-read', 3 * requestMs)
const removeCall = new PeerCall<OfFile, void>('volume-store-remove', requestMs)
/** The metadata is `OfFile`, and the stream is the content. The receiver ends its direction once the file is stored. */
const writePurpose = 'volume-store-write'

export function serveStores(tunnels: Tunnels, open: (name: string) => Promise<BackupStore>): void {
  const filesOf = async ({ store, repository }: InRepository) => (await open(store)).files(repository)
  repositoriesCall.serve(tunnels, async ({ store, claim }) => (await open(store)).repositories(claim))
  prepareCall.serve(tunnels, async ({ store, repository }) => (await open(store)).prepare(repository))
  maintainCall.serve(tunnels, async ({ store, repository }) => (await open(store)).maintain(repository))
  healthCall.serve(tunnels, async ({ store, repository }) => (await open(store)).health(repository))
  verifyCall.serve(tunnels, async ({ store, repository }) => (await open(store)).verify(repository))
  passwordsCall.serve(tunnels, async ({ store, fingerprint }) => (await open(store)).passwordFiles(fingerprint))
  listCall.serve(tunnels, async (request) => (await filesOf(request)).list(request.type))
  sizeCall.serve(tunnels, async (request) => (await filesOf(request)).sizeOf(request.file))
  removeCall.serve(tunnels, async (request) => (await filesOf(request)).remove(request.file))
  readCall.serveBytes(tunnels, async function* (request) {
    yield await (await filesOf(request)).read(request.file, request.range)
  })
  const uploads = new Semaphore(parallelUploads)
  tunnels.accept(writePurpose, (tunnel, { metadata }) => {
    const [request, reader] = [metadata as OfFile, new TunnelReader(tunnel)]
    const receive = async () => (await filesOf(request)).write(request.file, await collect(chunksOf(reader)))
    // restic gives up if it cannot refresh its lock in time.
    const stored = request.file.startsWith('locks/') ? receive() : uploads.run(receive)
    stored.then(
      () => tunnel.end(null),
      (error) => tunnel.destroy(error),
    )
  })
}

export function remoteStore(tunnels: Tunnels, peer: string, store: string, limit: RateLimit): BackupStore {
  return {
    name: store,
    repositories: (claim) => repositoriesCall.ask(tunnels, peer, { store, claim }),
    prepare: (repository) => prepareCall.ask(tunnels, peer, { store, repository }),
    maintain: (repository) => maintainCall.ask(tunnels, peer, { store, repository }),
    health: (repository) =>
      healthCall.ask(tunnels, peer, { store, repository }).catch((error) => {
        if (error instanceof UnknownPurposeError) return { incomplete: [] }
        throw error
      }),
    verify: (repository) => verifyCall.ask(tunnels, peer, { store, repository }).catch(notServing),
    passwordFiles: (fingerprint) => passwordsCall.ask(tunnels, peer, { store, fingerprint }).catch(notServing),
    files: (repository) => ({
      keyId: splitKeyId(repository).keyId,
      list: (type) => listCall.ask(tunnels, peer, { store, repository, type }),
      sizeOf: async (file) => (await sizeCall.ask(tunnels, peer, { store, repository, file })) ?? undefined,
      read: (file, range) => collect(readCall.askBytes(tunnels, peer, { store, repository, file, range })),
      remove: (file) => removeCall.ask(tunnels, peer, { store, repository, file }),
      async write(file, content) {
        const tunnel = await tunnels.open(peer, { purpose: writePurpose, metadata: { store, repository, file } })
        try {
          await within(
            queuedMs,
            Promise.all([new TunnelReader(tunnel).chunk(), sendAll(tunnel, limit.paced(content))]),
            stalled,
          )
        } finally {
          tunnel.destroy()
        }
      },
    }),
  }
}

function notServing(error: unknown): never {
  throw error instanceof UnknownPurposeError ? new Error('the node with this destination is still starting') : error
}

const stalled = (): Error => new Error('an upload between nodes has stalled')

async function sendAll(tunnel: Tunnel, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const chunk of chunks) await send(tunnel, chunk)
  tunnel.end(null)
}

export async function* chunksOf(reader: TunnelReader, timeoutMs = requestMs): AsyncGenerator<Uint8Array> {
  for (;;) {
    const chunk = await within(timeoutMs, reader.chunk(), stalled)
    if (chunk === undefined) return
    yield chunk
  }
}
