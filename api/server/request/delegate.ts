import type { ApiError } from '../../object/api-error.ts'
import type { UserInfo } from '../../object/user.ts'
import type { RequestInfo } from './request-info.ts'

/** Serves an API group in which the permission for a request depends on its body. */
export interface Delegate {
  group: string
  /** Throws ApiError. */
  respond(request: DelegatedRequest): Promise<Response>
}

/** A request that is authenticated, and not yet authorized. */
export interface DelegatedRequest {
  info: RequestInfo
  headers: Headers
  body: Uint8Array
  /** It came from another server in this process, not through the API's port. */
  isInProcess: boolean
  /** Whether RBAC allows the method and path. Nothing is audited. */
  allows(action: Action): boolean
  /** Authorizes and audits the request. Throws ApiError. */
  begin(action: Action): Promise<Permit>
}

/** The request as RBAC and the audit log see it. */
export interface Action {
  method: string
  path: string
  annotations: Record<string, string>
  /** The user must also be allowed all verbs on all resources. */
  needsAdministrator?: boolean
  /** Replaces RBAC's message in a refusal. It follows the words `the user NAME`. */
  refusal?: string
}

export interface Permit {
  user: UserInfo
  /** Aborted when the user disconnects or is revoked. */
  signal: AbortSignal
  /** Until this is called, the request counts as one of the user's streams. */
  finish(failure?: ApiError): void
}
