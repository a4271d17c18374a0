/** Runs the responders in their own thread, so that a blocked main loop does not lose an address. */
import { waitForInput } from '../../../../network/netlink/libc.ts'
import type { DeviceCandidacies } from './devices.ts'
import { heartbeatMs } from './election.ts'
import { Responder } from './responder.ts'

declare const self: Worker

export interface RespondersCommand {
  node: string
  keys: Uint8Array[]
  isFallback?: boolean
  wires: DeviceCandidacies[]
}

export interface RespondersReport {
  holders: [address: string, node: string][]
  strangers: [address: string, hardware: string][]
  faults: [device: string, reason: string][]
}

/** Two steps for each heartbeat. */
const stepMs = Math.ceil(heartbeatMs / 2)

const wires = new Map<string, Responder>()
let faults: RespondersReport['faults'] = []
let reported = ''
let nextTurn: ReturnType<typeof setImmediate> | undefined

self.onmessage = ({ data }: MessageEvent<RespondersCommand | 'stop'>) => {
  const wanted = new Map((data === 'stop' ? [] : data.wires).map((wire) => [`${wire.index} ${wire.hardware}`, wire]))
  for (const [id, wire] of wires) {
    if (wanted.has(id)) continue
    wire.close(performance.now())
    wires.delete(id)
  }
  if (data === 'stop') return self.postMessage('stopped')
  faults = []
  for (const [id, { index, name, hardware, wishes }] of wanted) {
    if (!wires.has(id)) wires.set(id, new Responder(index, { node: data.node, hardware }, data.keys, data.isFallback))
    wires.get(id)!.keys = data.keys
    try {
      wires.get(id)!.wish(wishes)
    } catch (error) {
      faults.push([name, (error as Error).message])
    }
  }
  nextTurn ??= setImmediate(turn)
}

/** Blocks on the sockets, which Bun's event loop cannot poll. Commands are handled between two turns. */
function turn(): void {
  const all = [...wires.values()]
  const nowMs = performance.now()
  for (const wire of all) wire.step(nowMs)
  const holders = all.flatMap(({ election }) => election.holders())
  const report: RespondersReport = { holders, strangers: all.flatMap((wire) => wire.strangers(nowMs)), faults }
  const text = JSON.stringify(report)
  if (text !== reported) self.postMessage(report)
  reported = text
  const sockets = all.flatMap((wire) => wire.sockets)
  nextTurn = sockets.length === 0 ? undefined : setImmediate(turn)
  if (nextTurn !== undefined) waitForInput(sockets, stepMs)
}
