import type { ApiObject } from '../../object/object.ts'
import type { UserInfo } from '../../object/user.ts'
import type { AuditLevel } from '../../resource/definition.ts'
import type { GroupVersionKind } from '../../schema/schema.ts'

/** Collects the audit data of a request, from authentication until the end of its response. */
export interface AuditContext {
  /** Records the user whom the caller impersonates. */
  logImpersonation(user: UserInfo): void
  /** `level` is the lowest audit level at which the annotation is logged. The first value of a key wins. */
  annotate(key: string, value: string, level?: AuditLevel): void
  /** Records the request's object. The caller may change the object afterwards. */
  logRequestObject(object: ApiObject, kind: GroupVersionKind): void
  logPatch(patch: unknown): void
  /** Whether a response body of this size must be recorded. */
  logsResponse(sizeBytes?: () => number): boolean
  /** Records the response object, which may be a Status. */
  logResponseObject(object: object): void
  /** Records an unexpected error. */
  failed(message: string): void
  /** Adds the audit id to the response headers. */
  mark(response: Response): void
  /** Records the response code. If `goesOn` is true, the function from `until` records the end of the response. */
  respond(code: number, goesOn?: boolean): Promise<void>
  /** Wraps `leave` so that it also records the end of a streamed response. */
  until(leave: () => void): () => void
}
