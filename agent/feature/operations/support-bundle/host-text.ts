/** Reads logs and the output of programs, with limits. Text is cut between lines, since half a secret may not be recognized. */

import { stat } from 'node:fs/promises'
import { programEnv, tryProgram } from '../../../../mesh/program/program.ts'
import type { LogLimits } from './report.ts'

const timeoutMs = 15_000
const cutMark = '[cut at the size limit]\n'

/** The beginning of a program's output. Rejects if the program hangs, or fails without output. */
export async function programOutput(command: string[], maxBytes = 256 * 1024, variables = {}): Promise<string> {
  const options = { env: { ...programEnv(), ...variables }, timeoutMs, maxOutputBytes: maxBytes }
  const { exitCode, exceeded, outcome, stdout } = await tryProgram(command, options)
  if (exceeded === 'output') return stdout.slice(0, stdout.lastIndexOf('\n') + 1) + cutMark
  if (exitCode !== 0 && stdout === '') throw new Error(`${command[0]} ${outcome}`)
  return stdout
}

/** The newest entries of systemd's journal that match the filter, oldest first. */
export async function journalTail(filter: string[], { sinceMs, logBytes }: LogLimits): Promise<string> {
  const since = `--since=@${Math.max(0, Math.floor((Date.now() - sinceMs) / 1000))}`
  const format = ['--reverse', '--quiet', '--all', '--no-pager', '--no-hostname', '--output=short-iso']
  const text = await programOutput(['journalctl', ...format, since, ...filter], logBytes)
  if (text === '') throw new Error('the journal has no entries for this period')
  // The further lines of an entry are indented.
  return (text.match(/[^\n]+(?:\n [^\n]*)*/g) ?? [])
    .reverse()
    .map((entry) => `${entry}\n`)
    .join('')
}

/** The newest lines of a log file. The age limit applies only if the lines have an RFC 3339 time. */
export async function fileTail(path: string, { sinceMs, logBytes }: LogLimits): Promise<string> {
  const stats = await stat(path)
  if (!stats.isFile()) throw new Error(`${path} is not a regular file`)
  const start = Math.max(0, stats.size - logBytes)
  const lines = (await Bun.file(path).slice(start, stats.size).text()).split('\n').slice(start > 0 ? 1 : 0)
  const oldestMs = Date.now() - sinceMs
  const lastOld = lines.findLastIndex((line) => Date.parse(/time"?[:=]"([\d:.TZ+-]+)/.exec(line)?.[1] ?? '') < oldestMs)
  return (start > 0 && lastOld < 0 ? cutMark : '') + lines.slice(lastOld + 1).join('\n')
}
