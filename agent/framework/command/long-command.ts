/** For commands that make several calls, and must outlast a broken connection or a restart of their node. */
import { backoffMs } from '../../../mesh/clock/backoff.ts'
import { within } from '../../../mesh/clock/deadline.ts'
import { type CommandContext, CommandError } from '../command.ts'
import { RemoteCallError, type RemoteTarget } from './remote-call.ts'
import { nodeNameCall } from './rpc.ts'
import { askNode, atNode, type RunningNodeFlags } from './running-node.ts'

export interface PinnedFlags extends RunningNodeFlags {
  remote: RemoteTarget & { node: string }
}

/** Sends all further calls to one node, even if a load balancer or a profile connects to another one. */
export async function pinned(flags: RunningNodeFlags): Promise<PinnedFlags> {
  return atNode(flags, flags.remote?.node ?? (await askNode(flags, nodeNameCall))) as PinnedFlags
}

/** For output that is one node's view: says which node responds, unless the user has chosen it. */
export async function viewpoint(
  flags: RunningNodeFlags & { node?: string },
  { log }: CommandContext,
): Promise<RunningNodeFlags> {
  if (!flags.remote || flags.node !== undefined) return flags
  const one = await pinned(flags)
  log.info(`this is the view of ${one.remote.node}: choose another node with --node`)
  return one
}

/** False if the cluster has refused a remote call. */
export function isTransient(error: unknown): boolean {
  return !(error instanceof RemoteCallError) || error.code >= 500 || error.code === 429
}

/** A deadline for a short call. TCP takes a quarter of an hour to give up unacknowledged data. */
export function answered<Result>(call: Promise<Result>): Promise<Result> {
  return within(120_000, call, () => new CommandError('the node did not respond within 2 minutes'))
}

/** Repeats an idempotent attempt until it succeeds, is refused, or has been failing for `patienceMs`. */
export async function retrying<Result>(
  patienceMs: number,
  context: CommandContext,
  attempt: () => Promise<Result>,
  mayPass: (error: unknown) => boolean = isTransient,
): Promise<Result> {
  let failedMs: number | undefined
  for (let count = 0; ; count++) {
    try {
      return await attempt()
    } catch (error) {
      failedMs ??= performance.now()
      if (!mayPass(error) || performance.now() - failedMs > patienceMs) throw error
      if (count === 10) context.log.warn('still waiting for the node', { reason: (error as Error).message })
      await Bun.sleep(backoffMs({ firstMs: 250, maxMs: 4000 }, count))
    }
  }
}
