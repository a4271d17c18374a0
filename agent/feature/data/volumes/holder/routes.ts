import type { PeerCall, Peers } from '../../../../framework/peer-rpc.ts'
import { holderReportsCall, purgeImageCall } from './peer-rpc.ts'
import type { HolderReport, HolderReports } from './report.ts'

interface LocalHolder {
  reports(request: { volume?: string; verifies?: boolean }): Promise<HolderReport[]>
  purge(request: { volume: string; divergedSnapshot?: string }): Promise<void>
}

/** Reaches the holder of any node. The controllers need this before this node's own holder has started. */
export interface HolderRoutes extends HolderReports {
  purge(node: string, volume: string, divergedSnapshot?: string): Promise<void>
  connect(local: LocalHolder): void
}

export function serveHolderRoutes(nodeName: string, { tunnels, members }: Omit<Peers, 'links'>): HolderRoutes {
  let connected: LocalHolder | undefined
  const local = (): LocalHolder => {
    if (!connected) throw new Error(`node ${nodeName} is still starting`)
    return connected
  }
  function route<Request, Response>(
    call: PeerCall<Request, Response>,
    respond: (request: Request) => Promise<Response>,
  ) {
    call.serve(tunnels, respond)
    return async (node: string, request: Request): Promise<Response> => {
      if (node === nodeName) return respond(request)
      const member = members().find(({ name }) => name === node)
      if (!member) throw new Error(`${node} is not a node of this cluster`)
      return call.ask(tunnels, member.key, request)
    }
  }
  const ask = route(holderReportsCall, (request) => local().reports(request))
  const purge = route(purgeImageCall, (request) => local().purge(request))
  return {
    ask: (node, volume, verifies) => ask(node, { volume, verifies }),
    purge: (node, volume, divergedSnapshot) => purge(node, { volume, divergedSnapshot }),
    connect(holder) {
      connected = holder
    },
  }
}
