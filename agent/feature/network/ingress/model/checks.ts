/**
 * Validates user text before it enters a plan. The API checks much of it, but annotations can be any text, and the
 * installed Gateway API CRDs may be of any version.
 */

import type { Cors } from './gateway-kinds.ts'
import { type HeaderEdits, partsOf } from './template.ts'

/** Why something cannot be served, with a `reason` for conditions and events. */
export class ValidationError extends Error {
  constructor(
    message: string,
    readonly reason = 'UnsupportedValue',
  ) {
    super(message)
  }
}

/** A referenced object does not exist. Admission does not warn of that, because it may be next in the same manifest. */
export class MissingObject extends ValidationError {
  constructor(kind: string, key: string, reason?: string) {
    super(`the ${kind} ${key} does not exist: create it, or name another`, reason)
  }
}

/** Returns the result of `make`, or the ValidationError that it throws. */
export function attempt<T>(make: () => T): T | ValidationError {
  try {
    return make()
  } catch (error) {
    if (error instanceof ValidationError) return error
    throw error
  }
}

export const quoted = (text: string): string => JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}...` : text)

export function checkedHost(host: string): string {
  if (host.length <= 253 && /^(\*\.)?[a-z0-9][a-z0-9.-]*$/.test(host)) return host
  throw new ValidationError(`${quoted(host)} is not a host name`)
}

/** Checks the name of a header, cookie or query parameter. */
export function checkedName(name: string): string {
  if (name.length <= 256 && /^\w[\w.-]*$/.test(name)) return name
  throw new ValidationError(`the name ${quoted(name)} may have letters, digits, "_", "." and "-" only`)
}

export function checkedText(text: string, maxBytes = 4096): string {
  if (Buffer.byteLength(text) > maxBytes) throw new ValidationError(`${quoted(text)} is longer than ${maxBytes} bytes`)
  if (/[^\t -~\u0080-\uffff]/.test(text))
    throw new ValidationError(`${quoted(text)} has a line break or control character`)
  return text
}

export function checkedPath(path: string): string {
  if (path.startsWith('/')) return checkedText(path, 1024)
  throw new ValidationError(`the path ${quoted(path)} does not begin with "/"`)
}

export function checkedNumber(value: number, least: number, most: number): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value
  throw new ValidationError(`a whole number from ${least} to ${most} is expected`)
}

export function checkedRedirect(status: number): number {
  if ([301, 302, 303, 307, 308].includes(status)) return status
  throw new ValidationError('the status of a redirect must be 301, 302, 303, 307 or 308')
}

/** These headers frame a message. Changing them could inject data into the next response on a client's connection. */
const framing = new Set(['content-length', 'transfer-encoding', 'connection', 'upgrade'])

export function checkedHeaders<T extends HeaderEdits>(changes: T): T {
  const given = [...(changes.set ?? []), ...(changes.add ?? [])]
  for (const { value } of given) for (const part of partsOf(value)) if (typeof part === 'string') checkedText(part)
  for (const name of [...given.map(({ name }) => name), ...(changes.remove ?? [])]) {
    if (framing.has(checkedName(name).toLowerCase()))
      throw new ValidationError(`the header ${name} can be set only by the proxy`)
  }
  return changes
}

export function checkedOrigins(origins: string[]): string[] {
  if (origins.length > 64) throw new ValidationError('there are more than 64 origins')
  return origins.map((origin) => checkedText(origin, 253))
}

const maxWays = 4096
const maxSettingsBytes = 2 * 1024 * 1024

/** A small object can expand into a configuration that would stall every node. */
export function checkSize(ways: number, settingsBytes: number): void {
  const advice = 'it is too large to be served: split it, since its hosts, paths and backends multiply to more than'
  if (ways > maxWays) throw new ValidationError(`${advice} ${maxWays} routes`)
  if (settingsBytes > maxSettingsBytes) throw new ValidationError(`${advice} 2 MiB of settings`)
}

export function checkedCors(cors: Cors): Cors {
  for (const list of [cors.allowOrigins, cors.allowMethods, cors.allowHeaders, cors.exposeHeaders]) {
    checkedText(list?.join(', ') ?? '')
  }
  checkedOrigins(cors.allowOrigins ?? [])
  checkedNumber(cors.maxAge ?? 0, 0, 2 ** 31)
  return cors
}

/** A regular expression that matches exactly this text. */
export const escapedPattern = (text: string): string => text.replace(/[^\w\u0080-\uffff]/g, '\\$&')
