import type { Logger } from '../../../mesh/logger/logger.ts'
import { ThreadCalls } from '../../../mesh/thread/calls.ts'
import { startThread } from '../../../mesh/thread/thread.ts'
import type { Frontend } from '../address/frontend.ts'
import { type ForeignChanges, nftablesGroup } from '../netlink/ruleset.ts'
import { families, NetlinkSocket } from '../netlink/socket.ts'
import type { Target } from './flow-selection.ts'
import type { NftablesCall, NftablesOptions } from './nftables.worker.ts'
import { scriptFor } from './table-family.ts'

/** nftables and connection tracking in a thread of their own, which runs one transaction after the other. */
export class Nftables {
  readonly #calls: ThreadCalls
  /** Only shows whether there has been a transaction. The thread has its own socket, and reads the messages. */
  readonly #netfilter = new NetlinkSocket(families.netfilter)
  #hasUnread = true
  readonly #listeners = new Set<(table: string) => void>()
  #isClosed = false

  private constructor(calls: ThreadCalls) {
    this.#calls = calls
    this.#netfilter.join(nftablesGroup, 4096)
  }

  static async open(options: NftablesOptions, log: Logger): Promise<Nftables> {
    const calls = new ThreadCalls(startThread('agent/network/nftables/nftables.worker.ts'), 'nftables', log)
    const nftables = new Nftables(calls)
    try {
      log.debug('nftables opened', { by: await nftables.#call<string>('open', options) })
    } catch (error) {
      calls.terminate()
      nftables.#netfilter.close()
      throw error
    }
    return nftables
  }

  /** One transaction. Throws with nft's words when it is refused. */
  run(script: string): Promise<void> {
    return this.#call('run', script)
  }

  /** Runs the removal script of an `ip` table for both families. */
  async removeTables(script: string): Promise<void> {
    await this.run(script)
    // A kernel without IPv6 refuses the script, and has no such table.
    await this.run(scriptFor('IPv6', script)).catch(() => undefined)
  }

  /** What a `list` command says, as JSON. */
  list(command: string): Promise<string> {
    return this.#call('list', command)
  }

  /** What others changed since the last call. The thread is woken only if there has been a transaction. */
  async changes(): Promise<ForeignChanges> {
    if (!this.#netfilter.drain() && !this.#hasUnread) return { tables: [], any: false }
    // Stays set if the thread fails.
    this.#hasUnread = true
    const changes = await this.#call<ForeignChanges>('changes')
    this.#hasUnread = false
    for (const table of changes.tables) for (const listener of this.#listeners) listener(table)
    return changes
  }

  /** Reports each watched table that `changes` finds changed by another program, until the returned function is called. */
  onForeignChange(listener: (table: string) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Forgets UDP and unanswered TCP flows of these frontends that lead elsewhere than to their endpoints. Returns how many were UDP. */
  forgetStaleFlows(frontends: Frontend[]): Promise<number> {
    return this.#call('forgetStaleFlows', frontends)
  }

  /** Forgets UDP flows to whoever had this address before. */
  forgetFlowsTo(address: string): Promise<void> {
    return this.#call('forgetFlowsTo', address)
  }

  /**
   * Removes the TCP flows that Services sent to these endpoints and that got no reply, and prompts their
   * clients to try again. Returns how many.
   */
  forgetUnansweredFlows(addresses: string[]): Promise<number> {
    return this.#call('forgetUnansweredFlows', addresses)
  }

  /** Resets the TCP connections of the targets at their other end. Returns how many. */
  resetFlows(targets: readonly Target[]): Promise<number> {
    return this.#call('resetFlows', targets)
  }

  /** Ends those TCP connections of the targets that their remote end no longer knows. Returns how many were probed. */
  probeFlows(remote: readonly Target[], local: readonly Target[]): Promise<number> {
    return this.#call('probeFlows', remote, local)
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#netfilter.close()
    await this.#call('close').catch(() => undefined)
    this.#calls.terminate()
  }

  #call<T>(call: NftablesCall, ...args: unknown[]): Promise<T> {
    return this.#calls.call<T>(call, ...args)
  }
}
