import { readFileSync } from 'node:fs'
import type { Server } from './server.ts'

const clockTicksPerSecond = 100

/** What a process takes, as /proc shows it. */
export interface ProcessUse {
  /** Resident megabytes. */
  rssMb: number
  /** Those of them that are no pages of files. */
  ownMb: number
  /** Since it began. */
  cpuSeconds: number
}

export interface ServerUse {
  agent: ProcessUse
  containerd: ProcessUse
}

/** Reads what a server's agent and containerd take; both have to run. */
export async function serverUse(server: Server): Promise<ServerUse> {
  const status = await server.status()
  if (status === undefined) throw new Error(`${server.name} does not run`)
  return { agent: processUse(status.pid), containerd: processUse(containerdPid(server)) }
}

export function processUse(pid: number): ProcessUse {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const megabytes = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(status)![1]) / 1024
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  const cpuSeconds = (Number(fields[11]) + Number(fields[12])) / clockTicksPerSecond
  return { rssMb: megabytes('VmRSS'), ownMb: megabytes('RssAnon'), cpuSeconds }
}

/** Until watches' events are forgotten, and Bun has made the last of its collections at rest: both go by the clock. */
export const untilMemoryRests = (): Promise<void> => Bun.sleep(11 * 60_000)

export function containerdPid(server: Server): number {
  const { stdout } = Bun.spawnSync(['pgrep', '-f', `containerd --config ${server.dataDirectory}/`])
  return Number(stdout.toString().trim().split('\n')[0])
}
