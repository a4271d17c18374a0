/** `skein rendezvous --allow-publish`: publishing through a public host that is not a member of any cluster. */

import type { Logger } from '../../../../mesh/logger/logger.ts'
import { CommandError, usageStatus } from '../../../framework/command.ts'
import { type AllowList, parseAllowList } from './allow-list.ts'
import { TunnelServer } from './tunnel-server.ts'

/** A cluster's key, and what that cluster may publish. */
type ClusterAllowance = [string, AllowList]

/** Parses one value of `--allow-publish`. Throws CommandError. */
export function parseClusterAllowance(text: string): ClusterAllowance {
  const [, key, what = ''] = /^([0-9a-f]+)=(.*)$/s.exec(text.toLowerCase()) ?? []
  if (key?.length !== 64) {
    throw new CommandError(
      `--allow-publish ${text}: expected KEY=NAMES,PORTS, with the key that skein publish key prints`,
      usageStatus,
    )
  }
  try {
    return [key, parseAllowList(what)]
  } catch (error) {
    throw new CommandError((error as Error).message, usageStatus)
  }
}

/** `listen` is the rendezvous server's UDP address. Nodes connect to the TCP port with the same number. Throws CommandError. */
export async function openForRendezvous(
  listen: { host: string; port: number },
  allowed: ClusterAllowance[],
  log: Logger,
): Promise<TunnelServer> {
  try {
    return await TunnelServer.open({ listen, publicHost: listen.host, allowed, log: log.child('publish') })
  } catch (error) {
    throw new CommandError(
      `--allow-publish needs TCP port ${listen.port} of ${listen.host}: ${(error as Error).message}`,
    )
  }
}
