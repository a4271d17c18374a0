/** Finds the network namespaces, loop devices and files under /var/lib/skein that a test run leaves on the machine. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const pollIntervalMs = 2000

export interface Places {
  namespaces: string
  blockDevices: string
  dataDirectory: string
  processes: string
}

const machine: Places = {
  namespaces: '/run/netns',
  blockDevices: '/sys/block',
  dataDirectory: '/var/lib/skein',
  processes: '/proc',
}

export interface Leftovers {
  /** What this run left. */
  own: string[]
  /** What appeared during the run, and may belong to a node or another test run on this machine. */
  unattributed: string[]
}

/** Undefined if it is absent, or has gone since it was listed. */
function ifPresent<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

const list = (folder: string): string[] => ifPresent(() => readdirSync(folder)) ?? []
const read = (...path: string[]): string | undefined => ifPresent(() => readFileSync(join(...path), 'utf8').trim())

function listResources({ namespaces, blockDevices, dataDirectory }: Places): string[] {
  const loops = list(blockDevices).flatMap((name) => {
    const file = read(blockDevices, name, 'loop/backing_file')
    return file === undefined ? [] : [`loop device /dev/${name} on ${file.replace(/ \(deleted\)$/, '')}`]
  })
  // Not the whole tree: a node on this machine may have millions of files there.
  const files = list(dataDirectory).flatMap((name) => [
    name,
    ...list(join(dataDirectory, name)).map((inner) => join(name, inner)),
  ])
  return [
    ...list(namespaces).map((name) => `network namespace ${name}`),
    ...loops,
    ...files.map((file) => `file ${join(dataDirectory, file)}`),
  ]
}

/** Whether Skein or Bun runs in a process that does not descend from this one. */
function hasOtherUsers({ processes }: Places): boolean {
  const parents = new Map<number, number>()
  const users: number[] = []
  for (const pid of list(processes).filter((name) => /^\d+$/.test(name))) {
    const [, name = '', state, parent] = /^\d+ \((.*)\) (\S) (\d+)/s.exec(read(processes, pid, 'stat') ?? '') ?? []
    parents.set(Number(pid), Number(parent))
    if (/^(skein|bun)/.test(name) && state !== 'Z') users.push(Number(pid))
  }
  const isOwn = (pid?: number): boolean => pid === process.pid || (Boolean(pid) && isOwn(parents.get(pid!)))
  return users.some((pid) => !isOwn(pid))
}

/**
 * Watches the machine during a run. The labs put the ID of the test's process into their names, which proves whose they are.
 * Anything else counts as this run's only if no node and no other test run was seen meanwhile.
 */
export class LeftoverWatch {
  readonly #places: Places
  readonly #before: ReadonlySet<string>
  readonly #jobs = new Map<number, string>()
  readonly #running = new Set<string>()
  /** What is new, and the jobs that were running when it was first seen. */
  #suspects = new Map<string, string>()
  #wasAlone = true
  readonly #timer = setInterval(() => this.#look(), pollIntervalMs)

  constructor(places: Places = machine) {
    this.#places = places
    this.#before = new Set(listResources(places))
    this.#look()
  }

  /** Call the result when the job's process has exited. */
  track(name: string, pid: number): () => void {
    this.#jobs.set(pid, name)
    this.#running.add(name)
    return () => {
      this.#look()
      this.#running.delete(name)
    }
  }

  finish(): Leftovers {
    clearInterval(this.#timer)
    this.#look()
    const found: Leftovers = { own: [], unattributed: [] }
    for (const [resource, suspects] of this.#suspects) {
      const pids = [...resource.matchAll(/-(\d+)(?=[-/.]|$)/g)].map(([, pid]) => Number(pid))
      const owner = pids.map((pid) => this.#jobs.get(pid)).find(Boolean)
      if (owner !== undefined) found.own.push(`${resource}, of ${owner}`)
      else (this.#wasAlone ? found.own : found.unattributed).push(`${resource}, which appeared during ${suspects}`)
    }
    return found
  }

  #look(): void {
    this.#wasAlone &&= !hasOtherUsers(this.#places)
    const running = [...this.#running].join(' or ')
    const fresh = listResources(this.#places).filter((resource) => !this.#before.has(resource))
    this.#suspects = new Map(fresh.map((resource) => [resource, this.#suspects.get(resource) ?? running]))
  }
}
