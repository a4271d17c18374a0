/** Runs the product's mirrors on the volume simulator's model of DRBD. */

import type { HolderPlugin } from '../../../../data/volumes/holder/plugin.ts'
import type { Drbd as Device } from '../../../../data/volumes/mirror/drbd.ts'
import { mirrorPorts } from '../../../../data/volumes/mirror/endpoints.ts'
import { MirroredVolume } from '../../../../data/volumes/mirror/mirrored-volume.ts'
import { mirrorCall } from '../../../../data/volumes/mirror/peer-rpc.ts'
import type { MirrorNode } from '../../../../data/volumes/mirror/side.ts'
import type { DeviceStatus } from '../../../../data/volumes/mirror/status.ts'
import { Drbd } from '../../../../data/volumes/test/simulator/drbd.ts'
import type { MemoryImage } from './images.ts'
import type { Server } from './server.ts'

const newDrbd = (): Drbd => new Drbd(() => crypto.randomUUID())
const resyncMs = 4000

/** Stands for `drbdsetup` and /proc/drbd. */
export class MirrorDevice implements Partial<Device> {
  readonly sizeBytes = 1
  readonly imageBytes = 1
  kernel = newDrbd()
  state: 'down' | 'attached' | 'failing' = 'down'
  isPeerReachable = false
  changed = (): void => {}
  #timeoutAtMs: number | undefined
  #resyncedAtMs = 0
  #announced = ''

  status(): DeviceStatus | undefined {
    const { state, kernel } = this
    return state === 'down' ? undefined : { ...kernel, disk: state === 'failing' ? 'failed' : kernel.disk }
  }

  async createMetadata(kind: 'origin' | 'empty'): Promise<void> {
    this.kernel = Object.assign(newDrbd(), { data: this.kernel.data })
    if (kind === 'origin')
      Object.assign(this.kernel, { disk: 'consistent', generations: { current: crypto.randomUUID(), earlier: [] } })
  }

  async attach(): Promise<void> {
    this.state = 'attached'
  }

  async promote(): Promise<void> {
    if (!this.kernel.promote(this.isPeerReachable)) throw new Error('DRBD refuses the promotion')
  }

  async disconnect(_endpoints: unknown, how: string): Promise<void> {
    const { kernel, isPeerReachable } = this
    if (isPeerReachable && how === 'gracefully') kernel.leaveGracefully()
    if (isPeerReachable && kernel.peer?.peer === kernel) kernel.peer.loseConnection('waiting')
    kernel.loseConnection('down')
  }

  async failIo(): Promise<void> {
    this.state = 'failing'
    this.kernel.isFrozen = false
  }

  async down(): Promise<void> {
    this.state = 'down'
    this.kernel.peer = undefined
    this.kernel.demote()
    this.kernel.loseConnection('down')
  }

  connect = async (_endpoints: unknown, secret: string) => this.kernel.listen(secret)
  demote = async () => this.kernel.demote()
  resume = async () => this.kernel.resume()
  generations = async () => this.kernel.generations
  isForeign = async () => false
  reserveMetadata = async () => {}
  flushImage = async () => {}

  /** What the kernel does without the agent. It misses its peer after 3 to 6 s. */
  advance(reachable: Drbd[], nowMs: number): void {
    const { kernel } = this
    const caller = reachable.find(({ link, secret }) => link === 'waiting' && secret === kernel.secret)
    if (kernel.link !== 'resyncing' || this.#resyncedAtMs === 0) this.#resyncedAtMs = nowMs + resyncMs
    if (caller && kernel.link === 'waiting') kernel.handshake(caller)
    this.isPeerReachable = kernel.peer?.peer === kernel && reachable.includes(kernel.peer)
    const isSilent = kernel.peer && !this.isPeerReachable
    this.#timeoutAtMs = isSilent ? (this.#timeoutAtMs ?? nowMs + 3000 * (1 + Math.random())) : undefined
    if (nowMs >= this.#timeoutAtMs!) kernel.loseConnection('waiting')
    if (this.isPeerReachable && nowMs >= this.#resyncedAtMs) kernel.finishResync()
    const seen = [kernel.link, kernel.disk, kernel.isPrimary, kernel.isFrozen].join()
    if (seen !== this.#announced) this.changed()
    this.#announced = seen
  }
}

export function mirrorPlugin({ name, images, links, process }: Server): HolderPlugin {
  let mirror: MirroredVolume | undefined
  const node: MirrorNode = {
    name,
    images: images as never,
    lacksDrbd: async () => !images.hasDrbd,
    readMetadata: async (image) => (image as unknown as MemoryImage).device.kernel,
    async deviceOf(image) {
      if (!images.hasDrbd) throw new Error('this machine lacks the kernel module drbd')
      const { device } = image as unknown as MemoryImage
      device.changed = () => process!.deliver(() => mirror?.deviceChanged())
      return device as never
    },
    ask: (peer, volume, message) => mirrorCall.ask(links as never, peer, { ...message, volume }),
    endpointsTo: (_, slot) => ({ local: '192.0.2.1', remote: '192.0.2.2', port: mirrorPorts[0] + slot }),
    guardPorts: async () => {},
  }
  mirrorCall.serve(links as never, async (message, peer) => {
    if (!mirror) throw new Error(`${name} has no mirror yet`)
    return mirror.answer(peer, message)
  })
  return {
    hold(held) {
      mirror = new MirroredVolume(node, held)
      return mirror
    },
  }
}
