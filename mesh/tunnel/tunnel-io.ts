import { getStreamError, type Stream } from 'streamx'
import type { Tunnel } from './tunnels.ts'

/** Resolves when the tunnel takes more; rejects when it is gone. */
export async function send(tunnel: Tunnel, bytes: Uint8Array): Promise<void> {
  if (tunnel.destroying) throw new Error('the tunnel is closed')
  if (tunnel.write(bytes)) return
  await new Promise<void>((resolve, reject) => {
    const settle = () => {
      tunnel.off('drain', settle)
      tunnel.off('close', settle)
      if (tunnel.destroying) reject(new Error('the tunnel is closed'))
      else resolve()
    }
    tunnel.on('drain', settle)
    tunnel.on('close', settle)
  })
}

/** Reads a tunnel's chunks as they arrive, one read at a time. */
export class TunnelReader {
  readonly #tunnel: Tunnel
  #hasEnded = false
  #error: Error | undefined
  #wake: (() => void) | undefined

  /** streamx 2.28: its own iterator learns of the end only when the other direction has ended too. */
  constructor(tunnel: Tunnel) {
    this.#tunnel = tunnel
    if (tunnel.destroyed) this.#error = getStreamError(tunnel as Stream) ?? new Error('the tunnel is closed')
    tunnel.on('readable', () => this.#wake?.())
    tunnel.on('end', () => {
      this.#hasEnded = true
      this.#wake?.()
    })
    tunnel.on('error', (error: Error) => {
      this.#error = error
    })
    tunnel.on('close', () => {
      if (!this.#hasEnded) this.#error ??= new Error('the tunnel is closed')
      this.#wake?.()
    })
  }

  /** Undefined at the end. Rejects with the peer's reason if the peer reset the tunnel. */
  async chunk(): Promise<Buffer | undefined> {
    for (;;) {
      const chunk = this.#tunnel.read() as Buffer | null
      if (chunk !== null) return chunk
      if (this.#error !== undefined) throw this.#error
      if (this.#hasEnded) return undefined
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }
}
