/**
 * What a client says of its change, kept with the operation as lines below its message, like the trailers of a commit.
 * To a release that knows none they are more of the message.
 */
export interface Trailers {
  /** `kubectl apply`, `helm`. */
  tool?: string
  /** The same for all writes of one command. */
  session?: string
  reason?: string
}

export const maxReasonLength = 1000
const maxNameLength = 128

/** A value is one line: it cannot pass for another trailer. */
function line(name: keyof Trailers, value: string | undefined, maxLength: number): string {
  return value ? `\n${name}: ${value.slice(0, maxLength).replaceAll('\n', ' ')}` : ''
}

/** To be put behind a message. */
export function trailersText({ tool, session, reason }: Trailers): string {
  const names = line('tool', tool, maxNameLength) + line('session', session, maxNameLength)
  return names + line('reason', reason, maxReasonLength)
}

/** A stored message, and its trailers. */
export function parseMessage(text = ''): Trailers & { message: string } {
  const lines = text.split('\n')
  const take = (name: keyof Trailers) =>
    lines.length > 1 && lines.at(-1)!.startsWith(`${name}: `) ? lines.pop()!.slice(name.length + 2) : undefined
  const [reason, session, tool] = [take('reason'), take('session'), take('tool')]
  return { message: lines.join('\n'), tool, session, reason }
}
