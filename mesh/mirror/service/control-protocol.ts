/** The messages on the control socket. Agent and process may be of different releases, so both ignore unknown fields. */
import type { Problem, ProcessStatus, VolumeRequests, VolumeStatus } from './control.ts'

export type VolumeCommand = {
  [Name in keyof VolumeRequests]: { name: Name; volume: string; parameters: VolumeRequests[Name] }
}[keyof VolumeRequests]

export type Command =
  VolumeCommand | { name: 'upgrade'; parameters: { executable: string; argv: string[] } } | { name: 'exitIfIdle' }

export type Request = Command & { id: number }

/** From the process to an agent. */
export interface Notice {
  process?: ProcessStatus
  /** A closed volume has no status. */
  change?: { volume: string; status?: VolumeStatus | undefined }
  response?: { id: number; problem?: Problem; result?: unknown }
}

/** The length in four bytes, and JSON. The content of a field named `bytes` follows after a line feed. */
export function encodeControl(message: Request | Notice): Buffer {
  const binary: Uint8Array[] = []
  const json = JSON.stringify(message, (_, value) => {
    if (!value?.bytes) return value
    binary.push(Buffer.from('\n'), value.bytes)
    return { ...value, bytes: null }
  })
  const encoded = Buffer.concat([Buffer.from(`....${json}`), ...binary])
  encoded.writeUInt32LE(encoded.length - 4)
  return encoded
}

/** Takes what follows the length, and keeps no reference to it. */
export function decodeControl<Message extends Request | Notice>(encoded: Buffer): Message {
  const end = encoded.indexOf('\n')
  if (end < 0) return JSON.parse(encoded.toString())
  const bytes = Buffer.from(encoded.subarray(end + 1))
  return JSON.parse(encoded.toString('utf8', 0, end), (key, value) => (key === 'bytes' ? bytes : value))
}
