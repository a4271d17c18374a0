import { fstatSync } from 'node:fs'

/** The priorities of syslog(3). */
const priorities: Record<string, number> = { debug: 7, info: 6, warn: 4, error: 3 }

/**
 * Child processes inherit JOURNAL_STREAM even if redirected, so it is compared with the descriptor: systemd.exec(5).
 */
export function leadsToJournal(fd: number, env: Record<string, string | undefined>): boolean {
  if (env.JOURNAL_STREAM === undefined) return false
  const { dev, ino } = fstatSync(fd, { bigint: true })
  return env.JOURNAL_STREAM === `${dev}:${ino}`
}

/** The prefix from which the journal reads a line's level, and which it strips: sd-daemon(3). */
export function priorityPrefix(json: string): string {
  return `<${priorities[/^\{"level":"(\w+)"/.exec(json)?.[1] ?? 'info']}>`
}
