// hyperswarm ships no types; these are the parts we use.
declare module 'hyperswarm' {
  import type { EventEmitter } from 'node:events'
  import type NoiseSecretStream from '@hyperswarm/secret-stream'
  import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
  import type HyperDHT from 'hyperdht'

  export interface HyperswarmOptions {
    dht: HyperDHT
    keyPair: NoiseKeyPair
    /** Asked at each connection that is begun; null for none. */
    relayThrough?: () => Buffer | null
    /** Connections that are begun at a time. */
    maxParallel?: number
  }

  export default class Hyperswarm extends EventEmitter {
    constructor(options: HyperswarmOptions)
    /** Who was found, by key in hex, and may be tried again. */
    readonly peers: ReadonlyMap<string, unknown>
    maxParallel: number
    on(event: 'connection', listener: (stream: NoiseSecretStream) => void): this
    on(event: 'update', listener: () => void): this
    join(topic: Buffer, options: { server: boolean; client: boolean }): unknown
    leave(topic: Buffer): Promise<void>
    /** Resolves when topics were looked up and whoever was found was tried. */
    flush(): Promise<boolean>
    /** Ends announcements and look-ups. */
    clear(): Promise<unknown>
    /** Destroys the DHT node too. */
    destroy(options?: { force?: boolean }): Promise<void>
  }
}
