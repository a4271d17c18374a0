import { printable } from '../../../../mesh/logger/printable.ts'
import { type Field, FieldError, field, type ObjectOf } from '../../../framework/request-schema.ts'

const maxLines = 40
const maxTextBytes = 4096

const causes = ['stopped', 'shutdown', 'restarted', 'failed', 'crashed', 'oom', 'killed', 'power'] as const
/** A container's cause is `crashed` or `oom`. */
export type Cause = (typeof causes)[number]

function checked<Value>(inner: Field<Value>, isValid: (value: Value) => boolean): Field<Value> {
  return (value, path) => {
    const result = inner(value, path)
    if (!isValid(result)) throw new FieldError(`the field ${path} of the evidence is not valid`)
    return result
  }
}

const name = checked(field.string, (text) => /^[\w.-]{1,253}$/.test(text))
const time = checked(field.number, (ms) => ms >= 0 && ms < 8e15)

/** The format on disk and between nodes. Fields are only added. Times are cluster time. */
const fields = {
  /** The ID of the container, or of the agent's run. */
  id: name,
  node: name,
  cause: checked(field.string, (text) => causes.includes(text as Cause)) as Field<Cause>,
  /** For an agent that could not record its own end, this equals `restartedMs`. */
  atMs: time,
  restartedMs: field.optional(time),
  /** Absent in evidence about the agent. `owner` is the UID of the pod's controller, or else of the pod. */
  container: field.optional(field.object({ namespace: name, owner: name, podUid: name, name, exitCode: field.number })),
  /** Absent if the lines were kept only in memory, and are lost. */
  lines: field.optional((value, path) => lastLines(field.array(field.string)(value, path))),
  /** The node's disk is encrypted, so the lines must not reach an unencrypted disk. */
  isEncrypted: field.optional(field.boolean),
}

/** One crash of a container, or the end of one run of an agent. */
export type Evidence = ObjectOf<typeof fields>

/** Also limits the lines and makes them printable. Throws FieldError. */
export const parseEvidence = (value: unknown): Evidence => field.object(fields)(value, '')

/** A line whose beginning does not fit starts with `...`. */
function lastLines(lines: readonly string[]): string[] {
  if (lines.length === 0) return []
  const bytes = Buffer.from(lines.slice(-maxLines).map(printable).join('\n'))
  if (bytes.length <= maxTextBytes) return bytes.toString().split('\n')
  const end = bytes.subarray(3 - maxTextBytes).toString()
  return `...${end.replace(/^\uFFFD+/, '')}`.split('\n')
}
