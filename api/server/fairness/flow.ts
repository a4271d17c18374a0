import type { UserInfo } from '../../object/user.ts'
import type { FlowSchema } from '../../schema/generated/types/flowcontrol-v1.ts'
import type { RequestDigest } from './match.ts'
import type { PriorityLevel } from './priority-level.ts'
import { ResponsePacer } from './response-pacer.ts'
import { flowHash } from './shuffle.ts'
import type { SliceOwner } from './time-slicer.ts'

/** Those that are remembered: making one takes microseconds. */
const maxFlows = 10_000
/** Administrators' part of the thread, beside that of levels by their seats. */
const exemptWeight = 600

/** Requests that a FlowSchema does not tell apart. */
export interface Flow {
  /** What tells it from others of its schema. */
  distinguisher: string
  hash: bigint
  /** Long answers are another claimant than short ones: who reads much can still ask for little. */
  short: SliceOwner
  long: SliceOwner
  pace: ResponsePacer
}

export class Flows {
  readonly #schema: FlowSchema
  readonly #level: PriorityLevel
  readonly #flows = new Map<string, Flow>()

  constructor(schema: FlowSchema, level: PriorityLevel) {
    this.#schema = schema
    this.#level = level
  }

  of(user: UserInfo, { namespace }: Pick<RequestDigest, 'namespace'>): Flow {
    const by = this.#schema.spec?.distinguisherMethod?.type
    // Upstream does not part the exempt ones, which never wait there.
    const distinguisher = by === 'ByUser' || this.#level.isExempt ? user.name : by === 'ByNamespace' ? namespace : ''
    const known = this.#flows.get(distinguisher)
    if (known) return known
    if (this.#flows.size >= maxFlows) this.#flows.clear()
    const name = this.#schema.metadata!.name!
    const weight = this.#level.isExempt ? exemptWeight : Math.max(1, this.#level.seats.nominal)
    const owner = (length: string, isLong: boolean) => {
      return { name: `${name}/${length}/${distinguisher}`, weight, isLong }
    }
    const hash = flowHash(name, distinguisher)
    const flow = {
      distinguisher,
      hash,
      short: owner('short', false),
      long: owner('long', true),
      pace: new ResponsePacer(),
    }
    this.#flows.set(distinguisher, flow)
    return flow
  }
}
