import type { FieldValidation } from '../../codec/body.ts'
import { humanDuration } from '../../codec/printer/text.ts'
import type { Attributes } from '../../object/access-attributes.ts'
import { percentDecoded } from '../../object/percent-decoded.ts'
import { shortened } from '../../object/short-text.ts'
import { maxReasonLength, trailersText } from '../../object/trailers.ts'
import type { UserInfo } from '../../object/user.ts'
import type { WriteContext } from '../../resource/definition.ts'
import { checkWriteOptions, isDryRun } from '../../resource/write/write-options.ts'
import { firstByte, type HttpVersion } from './http-version.ts'
import { type Format, negotiate } from './negotiation.ts'
import { isTrue } from './query.ts'
import type { RequestInfo } from './request-info.ts'
import type { QueueTarget, Seat } from './seat.ts'
import type { Upload } from './uploads.ts'

/** Warnings of a response, and characters of each: less than upstream allows, so that headers stay small. */
const maxWarnings = 20
const maxWarningLength = 1024

/** One request on its way through the pipeline. */
export class Call {
  readonly warnings: string[] = []
  /** Where it waits for its turn; absent for what stays open, but watches. */
  place?: QueueTarget
  /** Its answer says where that was. */
  hasPlaceHeaders = false
  /** Since its turn came. */
  seat?: Seat
  /** The body of a write. */
  upload?: Upload
  /** About how much memory the response holds until the client has read it. */
  responseBytes = 0
  /** What the client can do if there is no quorum. */
  quorumAdvice?: string
  /** The sender, if it used a token and can be revoked. For a client certificate, the TLS terminator closes the connection. */
  revocableName?: string
  #format: Format | undefined

  constructor(
    readonly request: Request,
    readonly info: RequestInfo,
    readonly user: UserInfo,
    /** Cluster time of the request. */
    readonly nowMs: number,
    readonly via?: HttpVersion,
  ) {}

  /** What a body begins with that may be silent for long: the TLS front takes it off. */
  get firstBytes(): Buffer | undefined {
    return this.via === 'http2' ? firstByte : undefined
  }

  get query(): URLSearchParams {
    return this.info.query
  }

  /** What the authorizer is asked; `verb` where the request's own is not all it takes. */
  attributes(verb = this.info.verb): Attributes {
    const { isResource, group, version, resource, subresource, namespace, name, path } = this.info
    const { user } = this
    const fieldSelector = this.query.get('fieldSelector') ?? undefined
    return { user, verb, isResource, group, version, resource, subresource, namespace, name, path, fieldSelector }
  }

  /** Throws ApiError 406. */
  get format(): Format {
    this.#format ??= negotiate(this.request.headers.get('accept'))
    return this.#format
  }

  /** For an answer that is made up, and neither a Table nor all metadata. Throws ApiError 406. */
  requirePlainFormat(): void {
    this.#format = negotiate(this.request.headers.get('accept'), false)
  }

  /** `?pretty=true`: indented, for people. */
  get isPretty(): boolean {
    return this.info.query.has('pretty') && isTrue(this.info.query, 'pretty')
  }

  get acceptsGzip(): boolean {
    return !this.isPretty && /\bgzip\b/.test(this.request.headers.get('accept-encoding') ?? '')
  }

  warn = (message: string): void => {
    if (this.warnings.length >= maxWarnings) return
    const text = shortened(message, maxWarningLength)
    if (!this.warnings.includes(text)) this.warnings.push(text)
  }

  /** What is answered is what this node knew so long ago. */
  warnBehind = (ageMs: number | undefined): void => {
    const when = ageMs === undefined ? 'before its last start' : `${humanDuration(ageMs)} ago`
    this.warn(`no quorum is reachable: this response shows the node's data from ${when}`)
    if (this.quorumAdvice) this.warn(this.quorumAdvice)
  }

  /** Throws ApiError 422 for options that cannot be meant. */
  writeContext(): WriteContext {
    const dryRun = this.query.getAll('dryRun')
    const fieldManager = this.query.get('fieldManager') || undefined
    checkWriteOptions({ dryRun, fieldManager })
    const { auditContext } = this.info
    const manager = fieldManager ?? this.#userAgentName()
    return {
      user: this.user,
      dryRun: isDryRun(dryRun),
      fieldManager: manager,
      trailers: this.#trailers(manager),
      warn: this.warn,
      annotate: auditContext && ((key, value, level) => auditContext.annotate(key, value, level)),
    }
  }

  /** Throws ApiError 422. */
  get fieldValidation(): FieldValidation {
    const fieldValidation = this.query.get('fieldValidation') || 'Warn'
    checkWriteOptions({ fieldValidation })
    return fieldValidation as FieldValidation
  }

  /** `Warning` header values, as k8s.io/apimachinery/pkg/util/net.NewWarningHeader writes them. */
  warningHeaders(): string[] {
    return this.warnings.map((text) => {
      const clean = text.replace(/[^\x20-\x7e]/g, ' ')
      return `299 - "${clean.replace(/[\\"]/g, '\\$&')}"`
    })
  }

  /** kubectl tells its command, and a name for each run of it. */
  #trailers(manager: string): string {
    const { headers } = this.request
    const session = headers.get('kubectl-session') ?? undefined
    const tool = (session && headers.get('kubectl-command')) || manager
    const said = headers.get('skein-message')
    // Headers are ASCII. What is not encoded is meant as it stands: `50% more`.
    const reason = said === null ? undefined : percentDecoded(said)
    if (reason && reason.length > maxReasonLength) {
      this.warn(`the history keeps the first ${maxReasonLength} characters of Skein-Message`)
    }
    return trailersText({ tool, session, reason })
  }

  /** Upstream names a manager that says nothing by the user agent up to the first slash. */
  #userAgentName(): string {
    return (this.request.headers.get('user-agent') ?? 'unknown').split('/')[0]!.slice(0, 128) || 'unknown'
  }
}
