import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { within } from '../clock/deadline.ts'
import { type JoinDialler, TokenNotKnown } from '../identity/join.ts'
import type { JoinToken, tokenKeyPair } from '../identity/token.ts'
import { type Dial, firstToOpen } from '../link/first-to-open.ts'
import { dialWebSocket, HandshakeClosed } from './dial.ts'
import { joinPath } from './listener.ts'

const dialTimeoutMs = 10_000

/**
 * Every node with the cluster's key completes the handshake, and then closes if it does not know the token. After a restore, the
 * old cluster's nodes are often the nearest. A dial therefore succeeds only with the member's first message, which stays unread.
 */
async function untilAccepted(stream: NoiseSecretStream): Promise<NoiseSecretStream> {
  const isAccepted = new Promise<boolean>((resolve) => {
    if (stream.destroyed) resolve(false)
    stream.once('close', () => resolve(false))
    stream.once('readable', () => {
      const first = stream.read()
      if (first !== null) stream.unshift(first)
      resolve(first !== null)
    })
  })
  try {
    if (await within(dialTimeoutMs, isAccepted, () => new Error('a member did not respond in time'))) return stream
    throw new TokenNotKnown(
      'a member responded but does not know the token (it is invalid, or expired more than a week ago): create a new token with skein token add on a member',
    )
  } catch (error) {
    stream.destroy()
    throw error
  }
}

/** Joins by the members that the token names; they answer with the cluster's key. `more` gives others, such as those met on the LAN. */
export class WebSocketJoinDialler implements JoinDialler {
  readonly #more: () => string[]

  constructor(more: () => string[] = () => []) {
    this.#more = more
  }

  dial(token: JoinToken, keys: ReturnType<typeof tokenKeyPair>, signal: AbortSignal): Promise<NoiseSecretStream> {
    const clusterKey = Buffer.from(token.clusterKey, 'hex')
    const endpoints = new Set([...token.endpoints.members, ...this.#more()])
    const dials = [...endpoints].map((endpoint): Dial<NoiseSecretStream> => {
      return (given) =>
        dialWebSocket(`ws://${endpoint}${joinPath}`, keys, clusterKey, dialTimeoutMs, given).then(untilAccepted)
    })
    return firstToOpen({
      dials,
      streamOf: (opened) => opened,
      none: 'no member is known that listens for WebSockets',
      signal,
    }).catch((error: Error) => {
      const errors: unknown[] = error instanceof AggregateError ? error.errors : []
      const refusal = errors.find((each) => each instanceof TokenNotKnown)
      if (refusal) throw refusal
      if (errors.length === 0 || !errors.every((each) => each instanceof HandshakeClosed)) throw error
      throw new TokenNotKnown(
        `the node at ${[...endpoints].join(', ')} is not in the cluster that issued the token: create a token with skein token add on a member of the intended cluster`,
      )
    })
  }
}
