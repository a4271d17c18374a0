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

/** JSON, after its length in four bytes. */
export function encodeControl(message: Request | Notice): Buffer {
  const bytes = Buffer.from(`....${JSON.stringify(message)}`)
  bytes.writeUInt32LE(bytes.length - 4)
  return bytes
}
