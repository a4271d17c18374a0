import { formatAddress } from '../address/address.ts'
import type { Frontend } from '../address/frontend.ts'
import { ConntrackNetlink, type Flow, ipProtocols } from '../netlink/conntrack.ts'
import { RouteNetlink } from '../netlink/route.ts'
import { RulesetWatch } from '../netlink/ruleset.ts'
import { probeFlows, resetFlows } from './flow-resets.ts'
import type { Target } from './flow-selection.ts'
import { NftProgram, type PackedNft } from './nft-program.ts'
import { promptSyn } from './prompt-syn.ts'
import { staleFlows, unansweredFlows } from './stale-flows.ts'

export interface NftablesOptions {
  /** Those of which it is told when others change them. */
  tables: readonly string[]
  /** Absent: the host's nft is used. */
  nft?: PackedNft
}

/** Calls are answered in order, except for `resetFlows` and `probeFlows`, which take seconds and let later calls pass. */
export type NftablesCall =
  | 'open'
  | 'run'
  | 'list'
  | 'changes'
  | 'forgetStaleFlows'
  | 'forgetFlowsTo'
  | 'forgetUnansweredFlows'
  | 'resetFlows'
  | 'probeFlows'
  | 'close'

declare const self: Worker

interface Opened {
  runner: NftProgram
  watch: RulesetWatch
  conntrack: ConntrackNetlink
  route: RouteNetlink
}

let opened: Opened | undefined
let last: Promise<void> = Promise.resolve()

self.onmessage = ({ data }: MessageEvent<{ id: number; call: NftablesCall; args: unknown[] }>) => {
  const answered = last.then(async () => {
    try {
      self.postMessage({ id: data.id, result: await answer(data.call, data.args) })
    } catch (error) {
      self.postMessage({ id: data.id, error: (error as Error).message })
    }
  })
  if (data.call !== 'resetFlows' && data.call !== 'probeFlows') last = answered
}

async function answer(call: NftablesCall, args: unknown[]): Promise<unknown> {
  if (call === 'open') return open(args[0] as NftablesOptions)
  if (opened === undefined) throw new Error('nftables is not open')
  const { runner, watch, conntrack, route } = opened
  switch (call) {
    case 'run':
      return watch.own(() => runner.run(args[0] as string))
    case 'list':
      return runner.list(args[0] as string)
    case 'changes':
      return watch.changes()
    case 'forgetStaleFlows':
      return forgetStaleFlows(opened, args[0] as Frontend[])
    case 'forgetFlowsTo':
      return forgetFlows(opened, ({ replySource }) => formatAddress(replySource) === args[0])
    case 'forgetUnansweredFlows': {
      const addresses = new Set(args[0] as string[])
      return addresses.size === 0 ? 0 : restartFlows(opened, unansweredFlows(addresses))
    }
    case 'resetFlows':
      return resetFlows(args[0] as Target[])
    case 'probeFlows':
      return probeFlows(args[0] as Target[], args[1] as Target[])
    case 'close':
      watch.close()
      conntrack.close()
      route.close()
      opened = undefined
  }
}

/** Returns the program that applies the rules. */
function open(options: NftablesOptions): string {
  const runner = new NftProgram(options.nft)
  opened = {
    runner,
    watch: new RulesetWatch(options.tables),
    conntrack: new ConntrackNetlink(),
    route: new RouteNetlink(),
  }
  return runner.program
}

function forgetStaleFlows(all: Opened, frontends: Frontend[]): number {
  const ownAddresses = new Set(all.route.addresses().map(({ address }) => formatAddress(address)))
  const has = (wanted: Frontend['protocol']): boolean => frontends.some(({ protocol }) => protocol === wanted)
  if (has('tcp')) restartFlows(all, staleFlows('tcp', frontends, ownAddresses))
  return has('udp') ? forgetFlows(all, staleFlows('udp', frontends, ownAddresses)) : 0
}

/** Returns how many flows were removed. */
function forgetFlows({ conntrack }: Opened, isStale: (flow: Flow) => boolean): number {
  let count = 0
  for (const family of [2, 10])
    for (const flow of conntrack.flows(family, ipProtocols.udp))
      if (isStale(flow)) {
        conntrack.remove(flow)
        count++
      }
  return count
}

/** Removes TCP flows that are still opening, and prompts their clients to repeat the SYN. Returns how many. */
function restartFlows({ conntrack }: Opened, isStale: (flow: Flow) => boolean): number {
  let count = 0
  for (const flow of conntrack.unansweredFlows().filter(isStale)) {
    // A late reply may have established the connection while the list was read.
    if (conntrack.current(flow)?.isAnswered !== false) continue
    conntrack.remove(flow)
    promptSyn(flow)
    count++
  }
  return count
}
