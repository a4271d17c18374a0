import { badRequest } from '../../object/status.ts'

/**
 * A subprotocol of WebSockets whose messages each begin with the number of a channel. Upstream: wsstream of
 * k8s.io/streaming, and the websocket.go of remotecommand and portforward in k8s.io/cri-streaming.
 */
export interface ChannelProtocol {
  /** '' when the client has offered none. */
  name: string
  /** Messages are text: a digit, then base64. */
  isBase64: boolean
  /** The end of a command is told as a Status, also when it went well; before v4 only what went wrong, as text. */
  hasStatus: boolean
  /** A client can end one channel: v5. */
  hasClose: boolean
}

const protocol = (name: string, own: Partial<ChannelProtocol> = {}): ChannelProtocol => ({
  name,
  isBase64: false,
  hasStatus: true,
  hasClose: false,
  ...own,
})

const v5 = protocol('v5.channel.k8s.io', { hasClose: true })
const v4 = [protocol('v4.channel.k8s.io'), protocol('v4.base64.channel.k8s.io', { isBase64: true })]
const unnamed = protocol('', { hasStatus: false })

/** Of exec and attach. */
export const commandProtocols = [
  v5,
  ...v4,
  unnamed,
  protocol('channel.k8s.io', { hasStatus: false }),
  protocol('base64.channel.k8s.io', { isBase64: true, hasStatus: false }),
]

/** Of port-forward, but for the one of kubectl. */
export const forwardProtocols = [...v4, unnamed, protocol('portforward.k8s.io'), v5]

/** Of logs, whose messages are the bytes alone. */
export const logProtocols = [unnamed, protocol('binary.k8s.io'), protocol('base64.binary.k8s.io', { isBase64: true })]

/** The first of the client's that is known; the newest of exec's before all others. Throws ApiError 400. */
export function chooseProtocol(known: readonly ChannelProtocol[], offered: readonly string[]): ChannelProtocol {
  const names = known[0] === v5 && offered.includes(v5.name) ? [v5.name] : offered.length > 0 ? offered : ['']
  for (const name of names) {
    const chosen = known.find((candidate) => candidate.name === name)
    if (chosen) return chosen
  }
  const all = known.map(({ name }) => name).filter(Boolean)
  throw badRequest(`none of the subprotocols is supported (${offered.join(', ')}): use ${all.join(' or ')}`)
}

/** Browsers can send a token only among the protocols: it is none. */
export const tokenProtocol = 'base64url.bearer.authorization.k8s.io.'

/** What the client offers, in its order. */
export function offeredProtocols(headers: Headers): string[] {
  const names = (headers.get('sec-websocket-protocol') ?? '').split(',').map((name) => name.trim())
  return names.filter((name) => name !== '' && !name.startsWith(tokenProtocol))
}
