import type { Command } from 'commander'
import { createEdgeTokenCall, createSiteTokenCall, createTokenCall, type NewToken } from '../../cluster/rpc.ts'
import { parseDuration } from '../../framework/command/duration.ts'
import { askNode, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { CommandError } from '../../framework/command.ts'

/** The flags of the commands that create a join token. */
export interface TokenFlags {
  ttl: string
  uses: string
  edge?: boolean
  site?: string
}

export function declareTokenFlags(command: Command, defaultUses: number): void {
  command
    .option('--ttl <duration>', 'how long the token is valid', '24h')
    .option('--uses <number>', 'how many nodes can join with the token', String(defaultUses))
    .option('--edge', "the nodes join as edge nodes, without the cluster's keys, its state or a vote")
    .option('--site <name>', 'with --edge: the nodes join this site, and cannot choose another')
}

/** Throws CommandError for a value of the wrong form. The node checks the limits. */
export async function requestToken(flags: RunningNodeFlags & TokenFlags): Promise<NewToken> {
  const { edge, site } = flags
  const ttlMs = parseDuration('--ttl', flags.ttl)
  const uses = Number(flags.uses)
  if (!Number.isFinite(uses)) throw new CommandError(`--uses ${flags.uses}: expected a number of nodes, such as 3`)
  if (site === undefined) return askNode(flags, edge ? createEdgeTokenCall : createTokenCall, { ttlMs, uses })
  if (!edge) throw new CommandError('--site needs --edge, because a full peer gets the Secrets of all sites')
  return askNode(flags, createSiteTokenCall, { ttlMs, uses, site })
}
