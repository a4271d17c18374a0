import { StoreError } from '../../mesh/store/store.ts'
import { ApiError } from '../object/api-error.ts'
import { expired, tooManyRequests, unavailable } from '../object/status.ts'

/** Clients search for the prefix. The store's own sentence may name the quorum too, because commands print it alone. */
const noQuorumText = (reason: string): string =>
  `no quorum is reachable: ${reason.replace(/^no quorum /, 'too few voters ')}`

/** The store's coded errors as Kubernetes reasons, one to one. PreconditionFailed never gets here: it is retried. */
function fromStoreError(error: StoreError, quorumAdvice?: string): ApiError {
  const advice = quorumAdvice ? `; ${quorumAdvice}` : ''
  switch (error.code) {
    case 'NoQuorum':
      // Without Retry-After: it may last, and client-go would ask again and again in place of telling its user.
      return new ApiError(503, 'ServiceUnavailable', noQuorumText(error.message) + advice)
    case 'Unknown':
      // Without Retry-After: client-go would send the request again by itself, a POST too (client-go/rest/with_retry.go),
      // and its user be told that what was created exists already.
      return new ApiError(504, 'Timeout', `the outcome of the write is not known yet: ${error.message}${advice}`)
    case 'Overloaded':
      return tooManyRequests(`the store is busy: ${error.message}`, 1)
    case 'TooLarge':
      return new ApiError(413, 'RequestEntityTooLarge', error.message)
    case 'Invalid':
      return new ApiError(500, 'InternalError', error.message)
    case 'Compacted':
      return expired(error.message)
    case 'FutureRevision':
      return new ApiError(504, 'Timeout', error.message, {
        causes: [{ reason: 'ResourceVersionTooLarge', message: error.message }],
        retryAfterSeconds: 1,
      })
    case 'StaleTerm':
      return new ApiError(403, 'Forbidden', error.message)
    case 'PreconditionFailed':
      return new ApiError(409, 'Conflict', error.message)
    case 'Poisoned':
      return new ApiError(503, 'ServiceUnavailable', error.message)
    case 'Closed':
      return unavailable(error.message)
  }
}

/** Any thrown value as an ApiError; what is not known becomes 500 without its inner text. `quorumAdvice` is added if no quorum responds. */
export function toApiError(error: unknown, quorumAdvice?: string): ApiError {
  if (error instanceof ApiError) return error
  if (error instanceof StoreError) return fromStoreError(error, quorumAdvice)
  return new ApiError(500, 'InternalError', 'Internal error occurred: the server has logged what went wrong')
}
