/** What a log search returns, to the command and to the dashboard. */

export const defaultTailLines = 1000
export const maxTailLines = 5000

export interface LogLine {
  /** Microseconds since 1970, by the clock of the line's node. */
  timeUs: number
  node: string
  pod: string
  container: string
  /** How often the container had restarted when it wrote the line. */
  restarts: number
  stream: string
  text: string
}

/** Something that the lines alone do not show, such as why they may be incomplete. */
export interface Notice {
  reason: 'unreachable' | 'older-release' | 'reconnected' | 'time-limit' | 'skipped' | 'damaged' | 'purged' | 'no-logs'
  node?: string
  text: string
}

/** Whether the search has left out lines that it was asked for. */
export const reportsGap = ({ reason }: Notice): boolean => reason !== 'no-logs' && reason !== 'reconnected'

export interface LogBatch {
  /** The oldest first. */
  lines: LogLine[]
  notices: Notice[]
  /** The limit of lines or bytes was reached. A search until this time returns the lines before. */
  earlierUntilUs?: number
}

/** RFC 3339 in UTC, with microseconds. */
export function timeText(timeUs: number): string {
  return new Date(Math.floor(timeUs / 1000)).toISOString().replace('Z', `${String(timeUs % 1000).padStart(3, '0')}Z`)
}

export const sourceText = ({ node, pod, container }: LogLine): string => `${node} ${pod}/${container}`
