import { PeerCall } from '../../../framework/peer-rpc.ts'
import { FieldError, field } from '../../../framework/request-schema.ts'
import { type AddressReason, type AddressState, addressReasons } from './shared/address-state.ts'

export const addressStatesCall = new PeerCall<Record<string, never>, AddressState[]>('address-states', 3000)

/** An edge node sends its outages to its uplink when they change, and repeats them while they last. */
export const edgeOutagesCall = new PeerCall<AddressState[], void>('address-outages', 10_000, ['edge'])
export const edgeRepeatMs = 5 * 60_000
export const maxEdgeOutages = 50

function word(value: unknown, path: string): string {
  const text = field.string(value, path)
  if (!/^[\w.:/*-]{0,400}$/.test(text)) throw new FieldError(`the field ${path} is malformed`)
  return text
}

const words = field.optional((value, path) => field.array(word)(value, path).slice(0, 50))
const optionalWord = field.optional(word)
const sentState = field.object({
  id: (value, path) => field.array(word)(field.string(value, path).split(' ', 3), path).join(' '),
  kind: word,
  namespace: word,
  name: word,
  host: optionalWord,
  address: word,
  site: optionalWord,
  state: word,
  reason: optionalWord,
  holder: optionalWord,
  nodes: words,
  workloads: words,
  backends: words,
  isMuted: field.optional(field.boolean),
  sinceMs: field.number,
})

/** An edge node may be stolen, so only names reach alerts and terminals. Throws FieldError. */
export function readStates(sent: unknown, observer: string, max: number): AddressState[] {
  return field
    .array(sentState)(sent, 'states')
    .slice(0, max)
    .map(({ state, reason, ...rest }) => ({
      ...rest,
      observer,
      state: (['serving', 'down', 'idle'] as const).find((known) => known === state) ?? 'unknown',
      reason: reason && Object.hasOwn(addressReasons, reason) ? (reason as AddressReason) : undefined,
    }))
}
