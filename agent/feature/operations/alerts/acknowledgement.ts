/** How an acknowledgement is stored, which warnings it is for, and when it ends. Pure. */
import { field } from '../../../framework/request-schema.ts'
import { type Acknowledgement, type WarningId, warningKey } from '../../../framework/warning.ts'
import { type ClusterWarning, mayBeUnlisted } from './model/report.ts'

/** What the user gave: a code, optionally narrowed. */
export interface WarningSelector {
  code: string
  subject?: string
  node?: string
}

/** The ConfigMap in kube-system that holds them. Each value is an `Acknowledgement` in JSON. */
export const acknowledgementsName = 'skein-acknowledged-warnings'
/** The same for computed risks. They are kept apart, because a coordinator ends every acknowledgement that no node's report lists. */
export const acceptedRisksName = 'skein-accepted-risks'
export const maxAcknowledgements = 200
const maxValueLength = 4096

const storedFields = field.object({
  code: field.string,
  subject: field.string,
  node: field.optional(field.string),
  time: field.string,
  reporters: field.array(field.string),
})

/** Throws an error that says what is wrong. */
export function parseAcknowledgement(value: string): Acknowledgement {
  if (value.length > maxValueLength) throw new Error(`must have at most ${maxValueLength} characters`)
  if (!value.trimStart().startsWith('{')) throw new Error('must be a JSON object')
  const parsed = storedFields(JSON.parse(value), '')
  if (!/^[a-z][a-z0-9-]{0,62}$/.test(parsed.code)) throw new Error('the field code must be the code of a warning')
  if (/\p{Cc}/u.test(warningKey(parsed))) throw new Error('must not contain control characters')
  return parsed
}

/** By the keys of the ConfigMap's data. */
export const acknowledgementsIn = (data: Record<string, string> = {}): Map<string, Acknowledgement> =>
  new Map(Object.entries(data).flatMap(validEntry))

function validEntry([key, value]: [string, string]): [string, Acknowledgement][] {
  try {
    return [[key, parseAcknowledgement(value)]]
  } catch {
    // An invalid entry that an earlier release has stored acknowledges nothing.
    return []
  }
}

/** Longer than a restarted agent takes to find its warnings again. */
export const clearedMs = 2 * 60_000

/** @param reporters they select a warning about the cluster by `node` */
export function selects(
  { code, subject, node }: WarningSelector,
  id: WarningId,
  reporters: readonly string[],
): boolean {
  const isOfNode = node === undefined || node === id.node || reporters.includes(node)
  return id.code === code && (subject === undefined || subject === id.subject) && isOfNode
}

interface Observation {
  acknowledgements: readonly Acknowledgement[]
  active: readonly ClusterWarning[]
  /** Members without a complete report. */
  uncertain: readonly string[]
  /** Monotonic. */
  nowMs: number
}

/** Ends an acknowledgement when its warning has been absent for `clearedMs` while the nodes that reported it were running. */
export class AcknowledgementExpiry {
  #absentSinceMs = new Map<string, number>()

  expired({ acknowledgements, active, uncertain, nowMs }: Observation): Acknowledgement[] {
    const ids = active.map(({ id }) => id)
    const activeKeys = new Set(ids.map(warningKey))
    const absent = acknowledgements.filter(
      (one) =>
        !activeKeys.has(warningKey(one)) &&
        !one.reporters.some((node) => uncertain.includes(node)) &&
        !mayBeUnlisted(one, ids),
    )
    this.#absentSinceMs = new Map(absent.map(warningKey).map((key) => [key, this.#absentSinceMs.get(key) ?? nowMs]))
    return absent.filter((one) => nowMs - this.#absentSinceMs.get(warningKey(one))! >= clearedMs)
  }
}
