import { existsSync, mkdirSync, readFileSync, statSync, utimesSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { writeAtomicallySync } from '../../../../../mesh/file/atomic-file.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { stateDirectoryOf } from '../../../../worker/runtime/state-directory.ts'
import type { DeviceCandidacies } from '../election/devices.ts'
import type { SeatState } from '../election/election.ts'
import type { KernelOptions } from './connection-handover.ts'
import type { Ipv6Relay } from './ipv6-relay.ts'
import type { RelayErrors } from './ipv6-relay.worker.ts'

export const responderName = 'skein-responder'

/** What the agent wants. Agent and responder may be of different releases, so add only optional fields. */
export interface ResponderOrder extends KernelOptions {
  node: string
  /** In hex. */
  keys: string[]
  commonKey: string
  isFallback?: boolean
  wires: DeviceCandidacies[]
  relays: Ipv6Relay[]
  /** The addresses that only a running agent serves. */
  apiAddresses: string[]
  /** Where the list of connections outlives a power cut. */
  connectionsPath: string
  /** Absent after the agent has stopped. */
  agentPid?: number
}

/** What the responder tells the agent, and the responder that replaces it. Add only optional fields. */
export interface ResponderReport {
  pid: number
  /** The inode of its executable. */
  executable: number
  holders: [address: string, node: string][]
  /** The addresses on interfaces that hear no other station, so that `holders` says nothing about the clients' side. */
  isolated?: string[]
  strangers: [address: string, hardware: string][]
  faults: [device: string, reason: string][]
  relayErrors: RelayErrors
  /** Why connections are not handed over. */
  handoverProblem?: string
  /** By interface index. Present only in the last report of a responder that was replaced. */
  seats?: Record<number, SeatState[]>
}

type Name = 'order' | 'report'

/** The agent and its responder share only these files. They are in memory, so a boot forgets them and they wear no disk. */
export class ResponderFiles {
  constructor(readonly directory: string) {}

  static of({ worker }: Pick<DataDirectory, 'worker'>): ResponderFiles {
    return new ResponderFiles(`${stateDirectoryOf(resolve(worker))}-responder`)
  }

  get order(): ResponderOrder | undefined {
    return this.#read('order')
  }

  get report(): ResponderReport | undefined {
    return this.#read('report')
  }

  /** The name of its nftables tables. */
  get table(): string {
    return basename(this.directory)
  }

  /** The responder's standard error. */
  get errorsPath(): string {
    return join(this.directory, 'errors')
  }

  /** Undefined unless the responder that wrote the report still runs. */
  runningPid(report = this.report): number | undefined {
    try {
      const words = readFileSync(`/proc/${report?.pid}/cmdline`, 'utf8').split('\0')
      return words.includes(this.directory) ? report?.pid : undefined
    } catch {
      // It has exited.
      return undefined
    }
  }

  write(name: 'order', content: ResponderOrder): void
  write(name: 'report', content: ResponderReport): void
  write(name: Name, content: object): void {
    mkdirSync(this.directory, { recursive: true, mode: 0o700 })
    writeAtomicallySync(this.#path(name), JSON.stringify(content), { sync: 'none' })
  }

  /** Each writer changes its file's time regularly, to show that it works. Returns false if the file is missing. */
  touch(name: Name): boolean {
    if (!existsSync(this.#path(name))) return false
    utimesSync(this.#path(name), new Date(), new Date())
    return true
  }

  /** Changes with each write or touch. Only changes count, because the clock can jump. */
  stampOf(name: Name): string | undefined {
    const stats = statSync(this.#path(name), { throwIfNoEntry: false })
    return stats && `${stats.ino} ${stats.mtimeMs}`
  }

  #path(name: Name): string {
    return join(this.directory, `${name}.json`)
  }

  #read<Content>(name: Name): Content | undefined {
    return existsSync(this.#path(name)) ? JSON.parse(readFileSync(this.#path(name), 'utf8')) : undefined
  }
}
