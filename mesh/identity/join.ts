import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { keyPair } from 'hypercore-crypto'
import { nextBackoffMs } from '../clock/backoff.ts'
import { Diagnosis, usefulMessage } from '../link/dial/diagnosis.ts'
import { firstToOpen } from '../link/first-to-open.ts'
import { knownFeatureLevel } from '../log/codec/feature-level.ts'
import type { Logger } from '../logger/logger.ts'
import {
  isSignedConnection,
  type Joined,
  JoinMessages,
  type JoinResponse,
  type MemberProof,
  signConnection,
} from './join-protocol.ts'
import type { NodeKey } from './node-key.ts'
import { type JoinToken, tokenKeyPair } from './token.ts'

/** One transport for reaching a member that accepts joins. */
export interface JoinDialler {
  /**
   * Connects to any member with the token's key pair. Rejects with one sentence when none is reached; TokenNotKnown when
   * all who answer are of another cluster or refuse the key. The member's end is proved afterwards, over the connection.
   */
  dial(token: JoinToken, keys: ReturnType<typeof tokenKeyPair>, signal: AbortSignal): Promise<NoiseSecretStream>
}

interface JoinOptions {
  token: JoinToken
  nodeKey: NodeKey
  name: string
  /** Take the place of a member of that name which is gone. */
  replace: boolean
  diallers: JoinDialler[]
  log: Logger
  signal: AbortSignal
  /** Called with the reason when an attempt fails differently from the one before. */
  retrying?(reason: string): void
  /** Before the second try; it doubles up to 5 s. Default 250. */
  firstPauseMs?: number
}

/** The cluster does not take this node in: for the person who started it. */
export class JoinRefused extends Error {
  override readonly name = 'JoinRefused'
}

/** Who answers does not take the token's word: of another cluster, or the token is no longer known there. */
export class TokenNotKnown extends Error {
  override readonly name = 'TokenNotKnown'
}

/** First pauses (4 s) after which that answer counts: a member that has just started gives it too, or has yet to hear of a new token. */
const notKnownPauses = 16
const longestPauseMs = 5000

/** Joins by the first member that answers; goes on trying while none does. Throws JoinRefused, or the signal's reason. */
export async function joinCluster(options: JoinOptions): Promise<Joined> {
  const { log, signal } = options
  let said = ''
  let notKnownSinceMs: number | undefined
  const { firstPauseMs = 250 } = options
  const backoff = { firstMs: firstPauseMs, maxMs: longestPauseMs }
  for (let pauseMs = firstPauseMs; ; pauseMs = nextBackoffMs(backoff, pauseMs)) {
    signal.throwIfAborted()
    try {
      return await joinOnce(options)
    } catch (error) {
      if (error instanceof JoinRefused) throw error
      signal.throwIfAborted()
      const { message } = error as Error
      const isLasting = performance.now() - (notKnownSinceMs ?? Infinity) >= notKnownPauses * firstPauseMs
      if (error instanceof TokenNotKnown && isLasting) throw new JoinRefused(message)
      notKnownSinceMs = error instanceof TokenNotKnown ? (notKnownSinceMs ?? performance.now()) : undefined
      if (message !== said) {
        log.warn(`cannot join yet, retrying: ${message}`)
        options.retrying?.(message)
      }
      said = message
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
}

async function joinOnce(options: JoinOptions): Promise<Joined> {
  const { token, diallers, signal } = options
  return converse(await dialMember(token, tokenKeyPair(token), diallers, signal), options)
}

/** Connects to the first member that accepts these keys, over any of the transports. */
export function dialMember(
  token: JoinToken,
  keys: ReturnType<typeof tokenKeyPair>,
  diallers: readonly JoinDialler[],
  signal: AbortSignal,
): Promise<NoiseSecretStream> {
  return firstToOpen({
    dials: diallers.map((dialler) => (given) => dialler.dial(token, keys, given)),
    streamOf: (opened: NoiseSecretStream) => opened,
    none: 'the token contains no usable address of a member',
    signal,
  }).catch((error: Error) => {
    const errors: Error[] = error instanceof AggregateError ? error.errors : []
    const isDiagnosed = errors.some((each) => each instanceof Diagnosis)
    throw (
      errors.find((each) => each instanceof TokenNotKnown) ?? (isDiagnosed ? new Error(usefulMessage(errors)) : error)
    )
  })
}

async function converse(stream: NoiseSecretStream, { token, nodeKey, name, replace }: JoinOptions): Promise<Joined> {
  const messages = new JoinMessages(stream)
  try {
    const { handshakeHash } = stream
    const { proof = '', laterProofs = [] } = await messages.receive<MemberProof>()
    const expected = token.joinKey ?? token.clusterKey
    if (![proof, ...laterProofs].some((each) => isSignedConnection('cluster', handshakeHash, each, expected))) {
      throw new Error('the responding node is not in the cluster that issued the token')
    }
    const own = keyPair(Buffer.from(nodeKey.seed, 'hex'))
    const signature = signConnection('node', handshakeHash, own.secretKey)
    messages.send({
      format: 1,
      nodeKey: own.publicKey.toString('hex'),
      signature,
      name,
      role: token.role,
      replace,
      featureLevel: knownFeatureLevel,
    })
    const answer = (await messages.receive<JoinResponse>()) as JoinResponse
    if ('refused' in answer) throw new JoinRefused(answer.refused)
    if ('later' in answer) throw new Error(answer.later)
    return answer.joined
  } finally {
    messages.close()
  }
}
