import type { ApiObject } from '../../object/object.ts'
import type { UserInfo } from '../../object/user.ts'
import type { AuditLevel } from '../../resource/definition.ts'
import type { GroupVersionKind } from '../../schema/schema.ts'

/** What the audit log is told of a request, from when it is known who asks until its answer has ended. */
export interface AuditContext {
  /** Who asks speaks for somebody else. */
  impersonates(user: UserInfo): void
  /** `level`: the one from which on it is logged. The first value of a key stays. */
  annotate(key: string, value: string, level?: AuditLevel): void
  /** The object that came with the request, which may be changed afterwards. */
  asked(object: ApiObject, kind: GroupVersionKind): void
  patches(patch: unknown): void
  /** Whether an answer of so many bytes has to be told. */
  keepsAnswer(sizeBytes?: () => number): boolean
  /** The object that is answered, a Status among them. */
  answers(object: object): void
  /** It failed in a way that nobody foresaw. */
  failed(message: string): void
  /** Names the request's event in the answer's head. */
  mark(response: Response): void
  /** The head of the answer is known. `goesOn`: the function that `until` gave will tell the end. */
  respond(code: number, goesOn?: boolean): Promise<void>
  /** `leave`, which also tells the end of an answer that goes on. */
  until(leave: () => void): () => void
}
