/** The last lines that this process has logged, for the evidence of a crash. */
import { textLine } from './text.ts'

const maxLines = 40
const lines: string[] = []

export function rememberLogLine(json: string): void {
  if (lines.push(json) > maxLines) lines.shift()
}

export const recentLogLines = (): string[] => lines.map((json) => textLine(json, false).trimEnd())
