/** Runs in the installed executable, which is known to work. It needs neither the cluster nor the candidate's cooperation. */

import { readdir, readFile, readlink, realpath, rm } from 'node:fs/promises'
import type { Subprocess } from 'bun'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { startProgram } from '../../../../../mesh/program/program.ts'
import { install, measureExecutable, stampOf, storedPath, unfinishedInstall, verifyOrDelete } from './executables.ts'
import { type Health, type HealthRules, healthWatch } from './health.ts'
import { supervisorVariable } from './process.ts'
import { changeState, type Trial } from './state.ts'

export interface SupervisorOptions {
  folder: string
  installed: string
  args: readonly string[]
  readHealth(): Promise<Health | undefined>
  /** Aborted when the service is stopped. The trial is then repeated at the next start. */
  signal: AbortSignal
  log: Pick<Logger, 'info' | 'error'>
  pollMs?: number
  /** From SIGTERM to SIGKILL. The default is below the unit's TimeoutStopSec. */
  graceMs?: number
}

/** One interruption may be a power cut. After two, the candidate is suspected of crashing the machine. */
const maxStarts = 2

/**
 * Runs the candidate, and installs it if it is healthy. The candidate has exited when this resolves. Never rejects, because the
 * caller must start the installed executable whatever happened.
 */
export async function runTrial(trial: Trial, options: SupervisorOptions): Promise<void> {
  const { folder, log, signal } = options
  let reason: string | undefined
  try {
    await attempt(trial, options)
  } catch (error) {
    if (signal.aborted) return
    reason = (error as Error).message
    log.error('the new executable failed; starting the installed one', { reason })
  }
  const failure = reason === undefined ? undefined : { goal: trial.goal, reason, atMs: Date.now() }
  await changeState(folder, { trial: undefined, failure }).catch((error: Error) =>
    log.error('the result of the upgrade could not be saved', { error: error.message }),
  )
}

async function attempt(trial: Trial, options: SupervisorOptions): Promise<void> {
  const { folder, installed, log } = options
  const candidate = storedPath(await realpath(folder), trial.candidate)
  if (trial.starts > 0) {
    await killOrphans(candidate)
    await rm(unfinishedInstall(installed), { force: true })
  }
  // By this trial just before a power cut, or by a package manager, whose file is never overwritten unseen.
  const wasReplaced = async () => (await measureExecutable(installed)).sha256 !== trial.installedSha256
  // If a file is missing, the checks below report that.
  const isVerified = trial.starts === 0 && trial.verified === (await stampOf(installed, candidate).catch(() => ''))
  if (!isVerified && (await wasReplaced())) return
  if (trial.starts >= maxStarts) throw new Error(`the server or the service stopped during ${maxStarts} trials`)
  if (!isVerified) await verifyOrDelete(candidate, trial.candidate)
  await changeState(folder, { trial: { ...trial, starts: trial.starts + 1 } })
  log.info('trying the new executable', { path: candidate })
  await supervise({ path: candidate }, trial, options, async () => {
    if (await wasReplaced()) return
    await install(candidate, trial.candidate, installed)
    log.info('the new executable is healthy and has been installed', { path: installed })
  })
}

/** Runs a node as a child, and calls `accept` once it has stayed healthy. Otherwise throws the reason. The child has exited by then. */
export async function supervise(
  { path, env }: { path: string; env?: Record<string, string> },
  rules: HealthRules,
  options: SupervisorOptions,
  accept: () => Promise<void>,
): Promise<void> {
  const { args, graceMs = 20_000 } = options
  const child = startProgram([path, ...args], {
    // Only the supervisor notifies systemd. With NotifyAccess=all, the candidate's STOPPING=1 would stop the service.
    env: { ...process.env, ...env, NOTIFY_SOCKET: undefined, [supervisorVariable]: String(process.pid) },
    stdio: ['ignore', 'inherit', 'inherit'],
  })
  try {
    await untilSettled(child, rules, options)
    await accept()
  } finally {
    child.kill('SIGTERM')
    const timer = setTimeout(() => child.kill('SIGKILL'), graceMs)
    await child.exited
    clearTimeout(timer)
  }
}

async function untilSettled(child: Subprocess, trial: HealthRules, options: SupervisorOptions): Promise<void> {
  const { readHealth, signal, pollMs = 1000 } = options
  const startMs = performance.now()
  let healthySinceMs: number | undefined
  const problemOf = healthWatch(trial)
  for (;;) {
    const problem = await readHealth()
      .then(problemOf)
      .catch(() => problemOf(undefined))
    signal.throwIfAborted()
    if (child.signalCode !== null) throw new Error(`it was ended by ${child.signalCode}`)
    if (child.exitCode !== null) throw new Error(`it exited with status ${child.exitCode}`)
    const nowMs = performance.now()
    healthySinceMs = problem === undefined ? (healthySinceMs ?? nowMs) : undefined
    if (healthySinceMs !== undefined && nowMs - healthySinceMs >= trial.settleMs) return
    if (problem !== undefined && nowMs - startMs >= trial.timeoutMs) throw new Error(problem)
    await Promise.race([Bun.sleep(pollMs), child.exited])
  }
}

/**
 * A candidate outlives a killed supervisor, and would keep the node's sockets and locks.
 * @param variable `NAME=VALUE` in the candidate's environment, if other processes run the same file
 */
export async function killOrphans(candidate: string, variable?: string): Promise<void> {
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    // A process that has exited has no such link.
    const runsCandidate = async () => (await readlink(`/proc/${pid}/exe`).catch(() => '')) === candidate
    if (!(await runsCandidate())) continue
    // The fencing guard, the address responder and the mirror process run the same file. Without them, the watchdog could
    // reset the host before an agent has started, the addresses would move, and mirrored volumes would fail.
    if (/^skein-(guard|responder|mirror)\0/.test(await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')))
      continue
    const environment = await readFile(`/proc/${pid}/environ`, 'utf8').catch(() => '')
    if (variable !== undefined && !environment.split('\0').includes(variable)) continue
    process.kill(Number(pid), 'SIGKILL')
    for (let tries = 0; tries < 200 && (await runsCandidate()); tries++) await Bun.sleep(50)
  }
}
