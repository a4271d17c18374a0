import { open } from 'node:fs/promises'
import { request } from '../../../../../mesh/outbound/request.ts'
import type { PaceFor } from '../../../../framework/bulk/bulk-transfers.ts'
import type { RunTransfer } from '../../../../framework/traffic-attribution.ts'
import type { ReleaseFile } from '../../../../release/manifest.ts'
import { ReleaseError } from '../../../../release/release-error.ts'
import { store } from '../switch/executables.ts'
import { type AskPeer, fetchDelta } from './delta.ts'

export interface DownloadOptions {
  folder: string
  /** The file from which unchanged chunks are taken. */
  base: string
  peers: { name: string; ask: AskPeer }[]
  /** The release's directory. */
  url?: string
  /** Counts and paces the download from the URL. The tunnels to peers do that themselves. */
  runTransfer?: RunTransfer
  signal: AbortSignal
  /** Awaited for all received bytes, from `peer` or from the URL. */
  received(sizeBytes: number, peer?: string): void | Promise<void>
}

const limits = { timeoutMs: 120_000, isDownload: true, maxRedirects: 10 }

/** Stores the verified file from the first source that delivers it. Wrong content rejects at once, with a ReleaseError. */
export async function download(file: ReleaseFile, options: DownloadOptions): Promise<void> {
  const { folder, base, peers, url, signal } = options
  const attempts = peers.map(({ name, ask }) => {
    const meteredAsk: AskPeer = (request) => metered(ask(request), options, name)
    return { name, run: () => store(folder, file, (partial) => fetchDelta(meteredAsk, file, base, partial)) }
  })
  const runTransfer: RunTransfer = options.runTransfer ?? ((transfer) => transfer())
  const fromUrl = (partial: string) => runTransfer((paceFor) => fetchUrl(file, partial, options, paceFor))
  // A partial file of its own, because that of a delta has holes.
  if (url) attempts.push({ name: url, run: () => store(folder, file, fromUrl, 'http') })
  let failure: Error | undefined
  for (const { name, run } of attempts) {
    signal.throwIfAborted()
    try {
      return await run()
    } catch (error) {
      const message = `the download from ${name} failed: ${(error as Error).message}`
      if (error instanceof ReleaseError) throw new ReleaseError(error.code, message)
      failure ??= new Error(message)
    }
  }
  throw failure ?? new Error(`no online node has the executable for ${file.target}, and the Upgrade has no URL`)
}

async function* metered(parts: AsyncIterable<Uint8Array>, { signal, received }: DownloadOptions, peer?: string) {
  for await (const part of parts) {
    signal.throwIfAborted()
    await received(part.length, peer)
    yield part
  }
}

export const urlOf = (directory: string, name: string): string => `${directory.replace(/\/$/, '')}/${name}`

async function fetchUrl(
  { name, sizeBytes }: ReleaseFile,
  partial: string,
  options: DownloadOptions,
  paceFor?: PaceFor,
): Promise<void> {
  await using file = await open(partial, 'a', 0o600)
  let { size } = await file.stat()
  if (size >= sizeBytes) return
  const headers: Record<string, string> = size > 0 ? { range: `bytes=${size}-`, 'accept-encoding': 'identity' } : {}
  const { signal } = options
  // The limit is checked below, because a resumed download may start again from zero.
  using response = await request(urlOf(options.url!, name), { ...limits, headers, signal, maxBytes: Infinity })
  const endedEarly = () => new Error(`${name} ended after ${size} of ${sizeBytes} bytes`)
  // The server's file has no bytes after those that this node has.
  if (response.status === 416) throw endedEarly()
  if (!response.ok) throw new Error(`HTTP status ${response.status} for ${name}`)
  if (response.status !== 206) size = 0
  await file.truncate(size)
  const pace = paceFor?.(new URL(response.url).hostname)
  for await (const part of response.body) {
    size += part.length
    if (size > sizeBytes) throw new ReleaseError('wrong-content', `${name} is larger than the release's manifest says`)
    for await (const piece of pace?.('download', [part]) ?? [part]) {
      signal.throwIfAborted()
      await file.appendFile(piece)
      await options.received(piece.length)
    }
  }
  if (size < sizeBytes) throw endedEarly()
}
