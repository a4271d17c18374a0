import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { closeQuietly } from '../link/first-to-open.ts'

/** Serves the connections of keys that are not members, such as join tokens. */
export interface GuestService {
  isAllowed(key: Buffer): boolean
  /** `host` returns the guest's present address, or undefined while the connection is relayed. */
  accept(stream: NoiseSecretStream, host: () => string | undefined): void
}

/** Hands each guest to the first service that allows its key. Only a full peer's transports accept guests. */
export class Guests {
  readonly #services = new Set<GuestService>()

  /** The service gets guests until the returned function is called. */
  serve(service: GuestService): () => void {
    this.#services.add(service)
    return () => this.#services.delete(service)
  }

  readonly isAllowed = (key: Buffer): boolean => this.#serviceOf(key) !== undefined

  readonly accept = (
    stream: NoiseSecretStream,
    from: string,
    path: { readonly host?: string } = { host: from },
  ): void => {
    const service = this.#serviceOf(stream.remotePublicKey)
    if (service) service.accept(stream, () => path.host)
    else closeQuietly(stream)
  }

  #serviceOf(key: Buffer): GuestService | undefined {
    return this.#services.values().find((service) => service.isAllowed(key))
  }
}
