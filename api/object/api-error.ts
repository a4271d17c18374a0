import { maxQuotedLength, shortened } from './short-text.ts'

/** Also the longest message that a condition may have. */
const maxMessageLength = 32 * 1024
const maxCauses = 1000
/** Characters of all causes together, and of one. */
const maxCausesLength = 30 * 1024
const maxCauseLength = 8 * 1024

/**
 * Kubernetes' Status as an error value. `reason` is upstream's, e.g. NotFound, AlreadyExists, Conflict, Expired.
 * Messages quote what users sent, and are copied to events, conditions and logs, so they are shortened here.
 */
export class ApiError extends Error {
  override readonly name = 'ApiError'
  readonly details: StatusDetails

  constructor(
    /** HTTP status. */
    readonly code: number,
    readonly reason: string,
    message: string,
    details: StatusDetails = {},
  ) {
    super(shortMessage(message))
    this.details = { ...details }
    if (details.name) this.details.name = shortened(details.name)
    if (details.causes) this.details.causes = shownCauses(details.causes)
  }
}

/** A word that is longer than any valid name is a value that somebody sent. */
function shortMessage(message: string): string {
  if (message.length <= 4 * maxQuotedLength) return message
  const short = shortened(message, maxMessageLength)
  return short.replace(/\S+/g, (word) => shortened(word, 4 * maxQuotedLength))
}

/** The first causes, shortened. A list of a million empty items has a million of them. */
export function shownCauses<Cause extends { message?: string; field?: string }>(all: readonly Cause[]): Cause[] {
  const shown: Cause[] = []
  let length = 0
  for (const cause of all) {
    const message = cause.message && shortened(cause.message, maxCauseLength)
    const field = cause.field && shortened(cause.field)
    length += (message?.length ?? 0) + (field?.length ?? 0) + ': , '.length
    if (shown.length >= maxCauses || length > maxCausesLength) break
    shown.push(message === cause.message && field === cause.field ? cause : { ...cause, message, field })
  }
  return shown
}

export interface StatusDetails {
  name?: string
  group?: string
  kind?: string
  uid?: string
  causes?: { reason?: string; message?: string; field?: string }[]
  retryAfterSeconds?: number
}

export function isReason(error: unknown, reason: string): error is ApiError {
  return error instanceof ApiError && error.reason === reason
}

/** For `catch`: an absent object gives undefined, and any other error is thrown again. */
export function ignoreNotFound(error: unknown): undefined {
  if (!isReason(error, 'NotFound')) throw error
}

/** For the `catch` of a create: the object may exist, and any other error is thrown again. */
export function ignoreAlreadyExists(error: unknown): undefined {
  if (!isReason(error, 'AlreadyExists')) throw error
}
