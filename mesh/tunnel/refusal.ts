/** A tunnel is refused with a text and no code. Peers of all releases send this ending, so it is wire format: do not reword it. */
const unknownPurposeSuffix = ' are not served here'

/** The peer serves no tunnels of this purpose, because it is still starting, its feature has failed, or it runs another release. */
export class UnknownPurposeError extends Error {}

export const encodeUnknownPurpose = (purpose: string): string =>
  `tunnels for ${JSON.stringify(purpose)}${unknownPurposeSuffix}`

/** The error for the reason with which a peer refused a tunnel. */
export function decodeRefusal(reason: string): Error {
  return reason.endsWith(unknownPurposeSuffix) ? new UnknownPurposeError(reason) : new Error(reason)
}
