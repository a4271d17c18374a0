import type { Fault } from '../../../../control/object/fencing.ts'
import type { Exchange } from '../protocol/exchange.ts'
import { type DiskState, faultOf, nextDiskState } from '../protocol/fault.ts'
import type { DiskProbe } from './disk-probe.ts'
import type { GuardFiles } from './files.ts'

/** The guard's part in yielding. It needs no agent, because a failed disk may stop the agent. */
export class FaultWatch {
  #state: DiskState | undefined

  constructor(
    private readonly files: GuardFiles,
    private readonly disk: Pick<DiskProbe, 'sample'>,
  ) {}

  /** Call it at each tick. Reports this server's fault to the other guards, and returns it. */
  check(exchange: Exchange | undefined, atMs: number): Fault | undefined {
    const order = exchange && this.files.yieldOrder
    if (!order) return undefined
    exchange.yielded = order.accepted
    const sample = this.disk.sample(order.images, atMs)
    this.#state = nextDiskState(this.#state, sample, atMs)
    exchange.fault = faultOf(order, this.#state, sample)
    return exchange.fault
  }
}
