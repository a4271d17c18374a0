/** Groups test files into processes, and orders these by their recorded costs. Pure. */

import { type Costs, costOf } from './costs.ts'
import type { Part } from './parts.ts'

/** One `bun test` process. */
export interface Job {
  part: Part
  files: string[]
  keepsRoot: boolean
  environment?: Record<string, string | undefined>
  /** Keeps the output in this file, and shows it only after a failure. */
  logFile?: string
}

/** At most `width` jobs run at a time. */
export interface Queue {
  jobs: Job[]
  width: number
}

/** Files in one process share the time to load and compile modules, but small jobs keep all cores busy until the end. */
const jobSeconds = 60
/** The labs share the kernel's neighbour table and inotify instances. */
const maxWidth = 8
/** The share of the cores that recorded CPU time fills. The rest is containerd, containers, kernel threads and waits. */
const utilisation = 0.84

/** The longest job is first. There are two jobs per core, because tests wait about half of their time. */
export function queueOf(
  parts: readonly Part[],
  keepsRoot: (file: string) => boolean,
  costs: Costs,
  cores: number,
): Queue {
  const secondsOf = (files: readonly string[]): number => costOf(files, costs).wallSeconds
  const jobs: Job[] = []
  for (const part of parts) {
    for (const [withRoot, files] of Map.groupBy(part.files, keepsRoot)) {
      for (const [index, file] of files.entries()) {
        if (index > 0 && secondsOf([...jobs.at(-1)!.files, file]) <= jobSeconds) jobs.at(-1)!.files.push(file)
        else jobs.push({ part, files: [file], keepsRoot: withRoot })
      }
    }
  }
  jobs.sort((a, b) => secondsOf(b.files) - secondsOf(a.files))
  return { jobs, width: Math.min(2 * cores, maxWidth, jobs.length) }
}

/** Jobs with root mostly wait for their clusters, so one place is kept for a job without root while any is waiting. */
export function nextJob(waiting: readonly Job[], running: readonly Job[], width: number): Job | undefined {
  const isLastPlace = width > 1 && running.filter(({ keepsRoot }) => keepsRoot).length >= width - 1
  return (isLastPlace && waiting.find(({ keepsRoot }) => !keepsRoot)) || waiting[0]
}

/** The duration of a queue: the CPUs, the places or the longest job limit it. */
export function estimateSeconds({ jobs, width }: Queue, costs: Costs, cores: number): number {
  const each = jobs.map(({ files }) => costOf(files, costs).wallSeconds)
  const total = costOf(
    jobs.flatMap(({ files }) => files),
    costs,
  )
  return Math.max(total.cpuSeconds / cores / utilisation, total.wallSeconds / width, ...each)
}
