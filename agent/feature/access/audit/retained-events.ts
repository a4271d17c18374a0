/** Chooses the events that outlive their rotated file, so that one busy user cannot push the others out of the log. Pure. */
import { tenantOf, type UserInfo } from '../../../../api/object/user.ts'

export interface RetentionRules {
  isAdministrator(user: UserInfo): boolean
  /** The room for administrators' events. All other users have half as much. */
  maxBytes: number
  /** In ISO 8601. */
  since: string
}

interface Sender {
  name: string
  isAdministrator: boolean
  /** Indexes of its lines, oldest first. */
  lines: number[]
  bytes: number
}

const timeField = '"stageTimestamp":"'

/** The event's user as JSON. The user comes before the bodies and ends at one of these fields, whose quotes would be escaped in any text. */
function userTextOf(line: string): string {
  const start = line.indexOf('"user":{')
  const ends = [
    ',"impersonatedUser":',
    ',"sourceIPs":',
    ',"userAgent":',
    ',"objectRef":',
    ',"responseStatus":',
    ',"requestReceivedTimestamp":',
    ',"stageTimestamp":',
  ]
  const end = start < 0 ? undefined : ends.map((field) => line.indexOf(`}${field}`, start)).find((at) => at >= 0)
  return end === undefined ? '{}' : line.slice(start + '"user":'.length, end + 1)
}

function userOf(text: string): UserInfo {
  try {
    const { username = 'system:anonymous', groups = [] } = JSON.parse(text)
    return { name: username, groups }
  } catch {
    // A power cut has damaged the line.
    return { name: 'system:anonymous', groups: [] }
  }
}

function sendersOf(lines: readonly string[], { isAdministrator, since }: RetentionRules): Sender[] {
  const senders = new Map<string, Sender>()
  const byText = new Map<string, Sender>()
  const senderOf = (text: string): Sender => {
    const { name, groups } = userOf(text)
    const isOne = isAdministrator({ name, groups })
    const key = isOne ? `administrator ${name}` : `tenant ${tenantOf({ name, groups })}`
    if (!senders.has(key))
      senders.set(key, { name: key.slice(key.indexOf(' ') + 1), isAdministrator: isOne, lines: [], bytes: 0 })
    byText.set(text, senders.get(key)!)
    return senders.get(key)!
  }
  for (const [index, line] of lines.entries()) {
    if (line === '' || (since && line.slice(line.lastIndexOf(timeField) + timeField.length) < since)) continue
    const text = userTextOf(line)
    const sender = byText.get(text) ?? senderOf(text)
    sender.lines.push(index)
    sender.bytes += line.length + 1
  }
  return [...senders.values()]
}

/** Each sender keeps its newest lines, up to an equal part of the room that smaller senders leave. */
function share(senders: Sender[], lines: readonly string[], roomBytes: number): number[] {
  let leftBytes = roomBytes
  return senders
    .toSorted((a, b) => a.bytes - b.bytes)
    .flatMap((sender, at) => {
      let ownBytes = leftBytes / (senders.length - at)
      return sender.lines.toReversed().filter((index) => {
        const bytes = lines[index]!.length + 1
        if (bytes > ownBytes) return false
        ownBytes -= bytes
        leftBytes -= bytes
        return true
      })
    })
}

/** The lines to keep, in their order, and the tenant that wrote more than half of all, if there is one. */
export function retainEvents(lines: readonly string[], rules: RetentionRules): { kept: string[]; busiest?: string } {
  const senders = sendersOf(lines, rules)
  const administrators = senders.filter(({ isAdministrator }) => isAdministrator)
  const tenants = senders.filter(({ isAdministrator }) => !isAdministrator)
  const kept = [...share(administrators, lines, rules.maxBytes), ...share(tenants, lines, rules.maxBytes / 2)]
  const totalBytes = senders.reduce((sum, { bytes }) => sum + bytes, 0)
  return {
    kept: kept.sort((a, b) => a - b).map((index) => lines[index]!),
    busiest: tenants.find(({ bytes }) => bytes > totalBytes / 2)?.name,
  }
}
