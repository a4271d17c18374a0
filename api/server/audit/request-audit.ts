import type { Clock } from '../../../mesh/clock/clock.ts'
import { copyJson } from '../../object/json-value.ts'
import type { ApiObject, ObjectMeta } from '../../object/object.ts'
import type { Status } from '../../object/status.ts'
import type { UserInfo } from '../../object/user.ts'
import type { AuditLevel } from '../../resource/definition.ts'
import { applyDefaults } from '../../schema/default/default.ts'
import type { GroupVersionKind } from '../../schema/schema.ts'
import { qualifiedName } from '../../schema/validation/rule/format.ts'
import type { AuditContext } from '../request/audit-context.ts'
import { type AuditEvent, eventUser, microTime } from './event.ts'
import { isAtLeast, type Recording, type Stage } from './policy.ts'

/** Of the bodies in one event: more than the largest object and the largest request together. */
const maxBodiesBytes = 8 * 1024 * 1024

interface RequestAuditOptions {
  recording: Recording
  clock: Clock
  /** Resolves when the event is written, or cannot be. */
  write(event: AuditEvent): Promise<void>
}

/** Audits one request, from authentication until the end of its response. Upstream: AuditContext. */
export class RequestAudit implements AuditContext {
  readonly #event: AuditEvent
  readonly #options: RequestAuditOptions
  /** Whether the response is streamed after its headers. The stream can end before `respond` is called. */
  #goesOn: 'no' | 'yes' | 'ended' = 'no'
  #hasFailed = false

  constructor(event: AuditEvent, options: RequestAuditOptions) {
    this.#event = event
    this.#options = options
  }

  mark({ headers }: Response): void {
    if (!headers.has('audit-id')) headers.set('audit-id', this.#event.auditID)
  }

  logImpersonation(user: UserInfo): void {
    this.#event.impersonatedUser = eventUser(user)
  }

  logRequestObject(object: ApiObject, { group, version, kind }: GroupVersionKind): void {
    const event = this.#event
    const { objectRef, level } = event
    const { metadata } = object as Partial<ApiObject>
    if (objectRef && metadata) {
      objectRef.namespace ??= metadata.namespace || undefined
      objectRef.name ??= metadata.name || undefined
      objectRef.uid ??= metadata.uid || undefined
      objectRef.resourceVersion ??= metadata.resourceVersion || undefined
    }
    if (!isAtLeast(level, 'Request')) return
    const copy = copyJson(object)
    applyDefaults(copy, group, version, kind)
    event.requestObject = this.#shown(copy)
  }

  logPatch(patch: unknown): void {
    if (isAtLeast(this.#event.level, 'Request')) this.#event.requestObject = patch
  }

  logsResponse(sizeBytes = () => 0): boolean {
    if (this.#event.level !== 'RequestResponse') return false
    if (sizeBytes() <= maxBodiesBytes) return true
    this.annotate('audit.k8s.io/truncated', 'true')
    return false
  }

  logResponseObject(object: object): void {
    const event = this.#event
    const { kind, status, message, reason, details, code } = object as Status
    if (kind === 'Status') event.responseStatus = { metadata: {}, status, message, reason, details, code }
    if (event.level === 'RequestResponse' && event.objectRef) event.responseObject = this.#shown(object)
  }

  annotate(key: string, value: string, level: AuditLevel = 'Metadata'): void {
    const event = this.#event
    if (!isAtLeast(event.level, level)) return
    event.annotations ??= {}
    if (!Object.hasOwn(event.annotations, key) && key.includes('/') && qualifiedName(key).length === 0) {
      event.annotations[key] = value
    }
  }

  failed(message: string): void {
    this.#hasFailed = true
    this.#event.responseStatus = { metadata: {}, status: 'Failure', message, reason: 'InternalError', code: 500 }
  }

  async received(): Promise<void> {
    await this.#tell('RequestReceived')
  }

  async respond(code: number, goesOn = false): Promise<void> {
    const event = this.#event
    event.responseStatus = { ...(event.responseStatus ?? { metadata: {} }), code }
    // Upstream logs an unauthenticated request only once.
    if (event.user.username === undefined) return await this.#tell('ResponseStarted')
    if (goesOn) {
      const hasEnded = this.#goesOn === 'ended'
      this.#goesOn = 'yes'
      await this.#tell('ResponseStarted')
      if (!hasEnded) return
    }
    await this.#tell(this.#hasFailed ? 'Panic' : 'ResponseComplete')
  }

  until(leave: () => void): () => void {
    return () => {
      leave()
      if (this.#goesOn === 'yes') void this.#tell('ResponseComplete')
      this.#goesOn = 'ended'
    }
  }

  #tell(stage: Stage): Promise<void> | undefined {
    const event = this.#event
    const { recording, clock, write } = this.#options
    if (recording.omitStages.includes(stage)) return undefined
    event.stage = stage
    event.stageTimestamp = stage === 'RequestReceived' ? event.requestReceivedTimestamp : microTime(clock.nowMs())
    return write(event)
  }

  #shown(object: object): object {
    return this.#options.recording.omitManagedFields ? withoutManagers(object) : object
  }
}

/** Of an object, a list, or the rows of a table. */
function withoutManagers(object: object): object {
  const { metadata, items, rows } = object as { metadata?: ObjectMeta; items?: object[]; rows?: { object?: object }[] }
  const { managedFields: _, ...kept } = metadata ?? {}
  return {
    ...object,
    ...(metadata && { metadata: kept }),
    ...(Array.isArray(items) && { items: items.map(withoutManagers) }),
    ...(Array.isArray(rows) && {
      rows: rows.map((row) => (row.object ? { ...row, object: withoutManagers(row.object) } : row)),
    }),
  }
}
