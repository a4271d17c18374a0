import type { Client, Protocol } from './clients.ts'
import type { Received } from './pods.ts'

/** One proxy with the scene's route and pods. */
export interface Stage {
  host: string
  connect(protocol?: Protocol): Promise<Client>
  /** What the pods got, in order. */
  received: Received[]
}

export interface Scene {
  name: string
  /** By default one pod with HTTP/1.1. `closed` refuses connections, and `gone` drops packets. */
  pods?: ('http1' | 'http2' | 'closed' | 'gone')[]
  /** The annotations of the Ingress, and the directives that ingress-nginx writes for them. */
  route?: { annotations: Record<string, string>; directives: string }
  /** Describes what the client and the pods saw. */
  play(stage: Stage): Promise<string>
  outcome: string
  /** Only if Skein differs from nginx. */
  nginx?: { outcome: string; why: string }
}

/** A host whose pod is healthy in every scene. */
export const healthyHost = 'healthy.test'
